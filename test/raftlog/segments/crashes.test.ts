/** Random work on a log with tiny segments, with a crash in every disk operation. */
import assert from 'node:assert/strict';
import t from 'tap';
import {
  type Compaction,
  type Log,
  logExists,
  logFiles,
  moveLog,
  removeLog,
} from '../../../raftlog/index.ts';
import { Prng } from '../../../src/base/prng.ts';
import { FaultyFiles } from '../../support/faulty-files.ts';
import { appendNow, batchFor, closeNow, newLog, PATH, reopen, textsOf } from '../log-fixture.ts';

const OPTIONS = { segmentsFrom: 3, segmentBytes: () => 700, preallocate: 0 };
const ROUNDS = 12 * Number(process.env['ROUNDS'] ?? 1);

/** The chain covers all entries. */
function stateOf({ lastIndex, chain, hardState }: Log): string {
  return `${lastIndex} ${chain} ${hardState.term} ${hardState.vote}`;
}

class Life {
  readonly states: string[];
  acknowledged = 0;
  /** No entry after this one may be compacted. */
  committed: number;
  log: Log;
  readonly #files: FaultyFiles;
  readonly #prng: Prng;
  readonly #fsync: boolean;
  #compaction: Compaction | null = null;
  /** By state: the last entry that its batch keeps. */
  readonly #kept: string[] = [];
  #hasCopied = false;

  constructor(files: FaultyFiles, log: Log, prng: Prng) {
    this.#files = files;
    this.#prng = prng;
    this.#fsync = prng.chance(0.75);
    log.setFsync(this.#fsync);
    this.log = log;
    this.committed = log.base.index;
    this.states = [stateOf(log)];
  }

  allows(log: Log): boolean {
    const states = this.states.slice(this.acknowledged);
    if (states.includes(stateOf(log))) return true;
    // A copy leaves out the entries that a waiting batch truncates.
    const isCut = this.#kept.includes(`${log.lastIndex} ${log.chain}`, this.acknowledged + 1);
    const { term, vote } = log.hardState;
    return this.#hasCopied && isCut && states.some((state) => state.endsWith(` ${term} ${vote}`));
  }

  step(): void {
    const { log } = this;
    const files = this.#files;
    const draw = this.#prng.below(100);
    if (draw < 30) this.#append();
    else if (draw < 68) files.completeOneSync();
    else if (draw < 76) files.completeSyncs();
    else if (draw < 86) this.#compact();
    else if (draw < 88) log.retire();
    else if (draw < 89) this.#compaction?.abort();
    else if (draw < 90) this.#replace();
    else if (draw < 92) files.space = files.used + this.#prng.below(600);
    else if (draw < 96) log.contentVersion = 3;
    else {
      files.space = Infinity;
      log.retry();
    }
    if (log.failure !== null) return;
    log.scrub(400);
    if (log.writtenIndex >= log.firstIndex) log.read(log.firstIndex, log.writtenIndex, Infinity);
  }

  #append(): void {
    const { log } = this;
    const prng = this.#prng;
    const isNew = log.hardState.term === 0 || prng.chance(0.25);
    const hard = isNew ? { term: log.hardState.term + 1, vote: prng.below(3) } : log.hardState;
    const first = log.lastIndex + 1 - (isNew ? prng.below(log.lastIndex - this.committed + 1) : 0);
    const texts = Array.from({ length: prng.below(4) }, () => 'x'.repeat(prng.below(300)));
    const position = this.states.length;
    this.#kept[position] = `${first - 1} ${log.chainAt(first - 1)}`;
    try {
      log.append(batchFor(log, { ...hard, first, texts }), (error) => {
        if (error === null && this.#fsync) this.acknowledged = position;
      });
    } finally {
      this.states.push(stateOf(log));
    }
  }

  #compact(): void {
    const { log } = this;
    if (this.#compaction !== null || (this.#files.space < Infinity && !log.isSegmented)) return;
    this.committed = Math.max(this.committed, log.durableIndex - this.#prng.below(4));
    try {
      this.#compaction = log.compact(this.committed);
    } catch (error) {
      assert.match(String(error), /ENOSPC|EPOWER/);
      return;
    }
    this.#hasCopied ||= log.isCopying;
    this.#compaction.finish(() => {
      this.#compaction = null;
    });
  }

  #replace(): void {
    const { log } = this;
    const { hardState, contentVersion } = log;
    const base = { index: log.lastIndex + 5, term: hardState.term, chain: 77 };
    this.#files.space = Infinity;
    this.committed = base.index;
    this.states.push(`${base.index} 77 ${hardState.term} ${hardState.vote}`);
    const start = { base, hardState, contentVersion, fsync: this.#fsync };
    this.log = newLog(this.#files, { ...OPTIONS, ...start, replace: true });
    this.acknowledged = this.states.length - 1;
    log.abandon();
  }
}

/** Returns whether the power failed. */
function untilCrash(
  files: FaultyFiles,
  operations: number,
  work: (goesOn: () => boolean) => void,
): boolean {
  const end = files.operations + operations;
  files.stopAfter(operations);
  try {
    work(() => files.operations < end);
  } catch (error) {
    if (!String(error).includes('EPOWER')) throw error;
  }
  return files.operations === end;
}

function afterCrash(files: FaultyFiles, prng: Prng): FaultyFiles {
  if (prng.chance(0.2)) return files.afterCrash();
  files.leakNames(() => prng.chance(0.5));
  return files.afterPowerCut(() => (prng.chance(0.5) ? 'kept' : 'lost'));
}

t.test(
  'rolls, truncations, unlinks, replacement, migration and full disks lose nothing',
  async (t) => {
    let crashes = 0;
    for (let seed = 1; seed <= ROUNDS; seed++) {
      for (let point = 0, crashed = true; crashed; point++, crashes++) {
        const prng = new Prng(seed, 35);
        let files = new FaultyFiles();
        let log = newLog(files, {
          ...OPTIONS,
          contentVersion: 1 + (seed % 3),
          preallocate: seed % 2,
        });
        // A second, short life builds on what the crash left.
        for (const [lives, operations] of [point, 20].entries()) {
          const life = new Life(files, log, prng);
          const stopped = untilCrash(files, operations, (goesOn) => {
            for (let step = 0; step < 90 && goesOn(); step++) life.step();
            if (!goesOn()) return;
            assert.equal(life.log.failure, null);
            closeNow(files, life.log);
          });
          if (lives === 0) crashed = stopped;
          files = afterCrash(files, new Prng(seed, point));
          const where = `seed ${seed}, operation ${point}`;
          assert(files.exists(PATH), where);
          assert.doesNotThrow(() => {
            log = reopen(files, OPTIONS);
          }, where);
          assert(life.allows(log), where);
          assert(log.base.index <= life.committed, where);
        }
      }
    }
    t.ok(crashes > 50 * ROUNDS, `${crashes} crashes`);
  },
);

const MOVED = `${PATH}.bak`;
const ENDS: Record<string, (files: FaultyFiles) => void> = {
  moving: (files) => moveLog(files, PATH, MOVED),
  removing: (files) => removeLog(files, PATH),
};

for (const [name, end] of Object.entries(ENDS)) {
  t.test(`${name} a log never leaves a part of it as a log`, async (t) => {
    for (let run = 0, crashed = true; crashed; run++) {
      const files = new FaultyFiles();
      const options = { segmentsFrom: 1, segmentBytes: () => 1 };
      const log = newLog(files, options);
      for (const text of 'abc') appendNow(files, log, { term: 1, texts: [text] });
      closeNow(files, log);
      crashed = untilCrash(files, run >> 3, () => end(files));
      const after = afterCrash(files, new Prng(run, 36));
      const logs = [PATH, MOVED].filter((path) => logExists(after, path));
      for (const path of logs) t.equal(textsOf(reopen(after, { path })), 'a b c');
      if (!logs.includes(PATH)) t.equal(newLog(after, options).lastIndex, 0);
      if (crashed) continue;
      t.same(logs, name === 'moving' ? [MOVED] : []);
      t.same(logFiles(files, PATH), { data: [], other: [] });
    }
  });
}

/** What every copy must satisfy. It knows the source's states and its clients' writes, and no stream. */
import { contentOf } from '../../feed/sim-replica.ts';
import { type Contents, idsIn } from './contents.ts';
import type { Source, Write } from './source.ts';

/** Milliseconds in which a copy of a healthy source must catch up. */
export const CATCH_UP = 90_000;

export function holds(contents: Contents, { id, tags }: Pick<Write, 'id' | 'tags'>): boolean {
  return tags.every((tag) => ` ${contents.get(tag)?.trail}`.includes(` ${id} `));
}

/** The copy is a state that each group of the source has had, with whole transactions. */
export function judgeState(source: Source, name: string, contents: Contents): void {
  const { run, history, writes } = source;
  source.update();
  run.count('states of copies judged');
  const why = history.whyNever(contents);
  if (why !== null)
    run.fail('history', `${name} has a state that its source never had, for ${why}`);
  const counts = new Map<string, number>();
  for (const content of contents.values())
    for (const id of idsIn(content)) counts.set(id, (counts.get(id) ?? 0) + 1);
  for (const [id, count] of counts) {
    const { tags, start } = writes.get(id);
    // A group that loses data tears the transactions of the source itself.
    if (count < tags.length && start > source.lostAt)
      run.fail('history', `${name} has half of a transaction, for ${id} with the tags ${tags}`);
  }
}

/** The copy still has all the writes that it had. It may be the only one that does. */
export function judgeKept(source: Source, name: string, before: Contents, now: Contents): void {
  source.update();
  for (const [tag, content] of before) {
    if (now.get(tag).trail.startsWith(content.trail)) continue;
    if (source.replacedAt >= source.ageOf(before)) return;
    const left = new Set(idsIn(now.get(tag)));
    const gone = idsIn(content).filter((id) => !left.has(id));
    source.run.fail(
      'history',
      `${name} has dropped writes in silence, for the tag ${tag}: ${gone}`,
    );
  }
}

/** The copy has each write that was acknowledged before `time`, unless the source has lost it. */
export function judgeComplete(
  source: Source,
  name: string,
  contents: Contents,
  time: number,
): void {
  source.update();
  const present = source.present();
  // A later rollback to another volume can bring back what the source lacked at that time.
  const hadThen = (name: string): boolean =>
    present.has(name) && !(source.lostAt > time && source.onceLacked.has(name));
  const missing = [...source.writes.values()].filter(
    (write) =>
      write.acknowledgedAt < time &&
      write.tags.some(
        (tag) => hadThen(tag + write.id) && !holds(contents, { id: write.id, tags: [tag] }),
      ),
  );
  if (missing.length > 0)
    source.run.fail(
      'history',
      `${name} lacks acknowledged writes, for ${missing.map(({ id }) => id)}`,
    );
}

/** A copy with these contents has stopped because of its source, which must have lost something since. */
export function judgeHalt(source: Source, name: string, had: Contents | null, why: string): void {
  source.update();
  source.run.count('halts of copies');
  if (source.lostAt < source.ageOf(had))
    source.run.fail('recovery', `${name} has halted although nothing was lost, for: ${why}`);
}

/** At most as many copies are counted for a write as have stored it. */
export function judgeCount(source: Source, write: Write, counted: number): void {
  source.run.count('counts of copies judged');
  source.update();
  // A copy of the dataset that has replaced the write is beyond it, as one is after a FLUSHALL.
  if (counted <= 0 || source.replacedAt >= write.start) return;
  const stored = source.copies.filter((copy) => copy.hasStored(write)).length;
  if (stored < counted)
    source.run.fail(
      'history',
      `WAIT counts a copy that lacks the write, for ${write.id}: ${counted} instead of ${stored}`,
    );
}

/** The copy comes to have all keys and definitions of the source. An operator gives `help` meanwhile. */
export async function awaitEqual(
  source: Source,
  name: string,
  read: () => ReturnType<Source['keyspaces']>,
  help: () => Promise<string>,
): Promise<void> {
  const { run } = source;
  const contentOfAll = (all) => Object.assign({}, ...all.map(contentOf));
  for (const end = run.now + CATCH_UP; ; await run.sleep(1000)) {
    const [copy, original] = [contentOfAll(read()), contentOfAll(source.keyspaces())];
    const key = Object.keys({ ...copy, ...original }).find((one) => copy[one] !== original[one]);
    if (key === undefined) return run.count('copies compared');
    const state = await help();
    if (run.now < end) continue;
    const difference = `${copy[key]} in ${key}, and not ${original[key]}`;
    return run.fail('recovery', `${name} does not catch up, for it has ${difference}: ${state}`);
  }
}

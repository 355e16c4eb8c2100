/** What a bad disk does to a file, for simulated and real disks alike. */
import * as fs from 'node:fs';
import type { Prng } from '../../../../src/base/prng.ts';

const KINDS = ['flip', 'flip', 'flip', 'zero-sector', 'zero-tail', 'cut', 'lose'] as const;
const SECTOR = 512;

export interface Damage {
  readonly kind: (typeof KINDS)[number];
  readonly offset: number;
  readonly length: number;
}

/** At a random place before the zeros that a log writes ahead. */
export function drawDamage(random: Prng, contents: Buffer): Damage {
  const kind = KINDS[random.below(KINDS.length)];
  const offset = random.below(Math.max(1, contents.findLastIndex((byte) => byte !== 0) + 1));
  const start = kind === 'zero-sector' ? offset - (offset % SECTOR) : offset;
  const most = { flip: 1, 'zero-sector': SECTOR }[kind] ?? contents.length;
  return { kind, offset: start, length: Math.min(most, contents.length - start) };
}

/** Damages a real file below `folder` in place, and says how. Each kind of file is as likely. */
export function harmFolder(folder: string, random: Prng): string {
  const pick = <T>(from: T[]): T => from[random.below(from.length)];
  const kindOf = (name: string): string => name.replace(/^\..*|\d+/g, '');
  for (;;) {
    try {
      const names = fs.readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) => {
        const found = fs.statSync(`${folder}/${name}`);
        return found.isFile() && found.size > 0 && /redisraft(?!.*\/LOG)/.test(name);
      });
      const sort = pick([...new Set(names.map(kindOf))]);
      const name = pick(names.filter((one) => kindOf(one) === sort));
      if (name === undefined) throw new Error(`${folder} has no files`);
      const { kind, offset } = harmFile(`${folder}/${name}`, random);
      return `${kind} at ${offset} of ${name}`;
    } catch (error) {
      // A running node deletes files.
      if (error.code !== 'ENOENT' || !fs.existsSync(folder)) throw error;
    }
  }
}

function harmFile(path: string, random: Prng): Damage {
  const contents = fs.readFileSync(path);
  const damage = drawDamage(random, contents);
  const { kind, offset, length } = damage;
  const file = fs.openSync(path, 'r+');
  const fill = kind === 'flip' ? contents[offset] ^ (1 + random.below(255)) : 0;
  if (kind === 'lose') fs.rmSync(path, { force: true });
  else if (kind === 'cut') fs.ftruncateSync(file, offset);
  else fs.writeSync(file, Buffer.alloc(length, fill), 0, length, offset);
  fs.closeSync(file);
  return damage;
}

/** Chooses where the data that an import replaces is kept until the import has ended. */
import { FOURTH_LEVEL } from '../../base/feature-level.ts';
import { LOGIN_OPTIONS } from '../login.ts';
import type { Options } from '../options.ts';
import { AdminError, type AdminTools, DONE } from '../tools.ts';
import { exportCommand } from './export.ts';
import { failedImport, INCOMPLETE, UNCHANGED } from './one-pass.ts';

export interface UndoPlan {
  /** The groups keep the old data themselves. */
  readonly isKept: boolean;
  /** The export that has it otherwise. */
  readonly file?: string;
  /** What to tell the user if the import fails. */
  readonly advice: string;
}

interface Situation {
  readonly id: string;
  /** The lowest feature level of all groups. */
  readonly level: number;
  /** False if there is none, or an earlier import has deleted it. */
  readonly hasOldData: boolean;
  readonly fitsBeside: () => Promise<boolean>;
}

export async function planUndo(
  tools: AdminTools,
  options: Options,
  situation: Situation,
): Promise<UndoPlan> {
  const { values } = options;
  const without = { isKept: false, advice: INCOMPLETE };
  const command = `balsa-admin import --to ${values.get('to')}`;
  if (!values.has('replace') || values.has('no-undo')) return without;
  if (situation.level < FOURTH_LEVEL) {
    if (situation.hasOldData)
      tools.error(
        `balsa-admin: WARNING: at feature level ${situation.level}, an interrupted import cannot be undone`,
      );
    return without;
  }
  if (!situation.hasOldData) return { isKept: true, advice: INCOMPLETE };
  if (await situation.fitsBeside())
    return {
      isKept: true,
      advice: `${INCOMPLETE}. To get the old data back, run ${command} --abort`,
    };
  const file = `before-import-${situation.id}.rdb`;
  await saveOldData(tools, options, file);
  const remedy = `To get the old data back, run ${command} --replace ${file}`;
  tools.error(`balsa-admin: note: ${NO_ROOM}, so ${file} has it until the import ends. ${remedy}`);
  return { isKept: false, file, advice: `${INCOMPLETE}. ${remedy}` };
}

const NO_ROOM = 'the nodes have no room to keep the old data beside the new';

async function saveOldData(tools: AdminTools, { values }: Options, file: string): Promise<void> {
  const login = LOGIN_OPTIONS.filter((name) => values.has(name)).map(
    (name) => `--${name}=${values.get(name)}`,
  );
  const args = [
    `--from=${values.get('to')}`,
    ...login,
    ...(values.has('tls') ? ['--tls'] : []),
    file,
  ];
  try {
    if ((await exportCommand.run(args, { ...tools, out: () => {} })) !== DONE)
      throw new AdminError(`${file} may lack recent writes`);
  } catch (error) {
    if (!(error instanceof AdminError)) throw error;
    throw failedImport(
      `${NO_ROOM}, and it cannot be exported: ${error.message}`,
      `${UNCHANGED}. Correct that, or add --no-undo`,
    );
  }
}

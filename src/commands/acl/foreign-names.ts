/**
 * Commands and categories of Redis 5 to 8 and Valkey 9 that feature level 1 lacks. From level 2 on
 * a rule may name them. It is stored, and takes effect once balsa has the command.
 * Log entries depend on these lists: they may grow only with the feature level.
 */

const wordsOf = (text: string): readonly string[] => text.split(/\s+/);

const COMMANDS = wordsOf(`arcount ardel ardelrange arget argetrange argrep arinfo arinsert
  arlastitems arlen armget armset arnext arop arring arscan arseek arset bgrewriteaof clusterscan
  commandlog delifeq failover host: hotkeys increx migrate post psync replconf replicaof sflush slaveof
  stralgo sync trimslots vadd vcard vdim vemb vgetattr vinfo vismember vlinks vrandmember vrange vrem
  vsetattr vsim xcfgset xidmprecord xnack`);

const SUBCOMMANDS: Readonly<Record<string, string>> = {
  client: 'import-source',
  cluster: `addslots addslotsrange bumpepoch cancelslotmigrations count-failure-reports delslots
    delslotsrange flushslot flushslots getslotmigrations migrateslots migration saveconfig
    set-config-epoch setslot slot-stats syncslots`,
  commandlog: 'get help len reset',
  hotkeys: 'get help reset start stop',
  module: 'load loadex unload',
  sentinel: `debug get-primary-addr-by-name info-cache is-primary-down-by-addr primaries primary
    simulate-failure`,
};

const CATEGORIES = wordsOf('array bloom cms cuckoo json search tdigest timeseries topk');

/** The modules that Redis 8 ships with. */
const MODULE_COMMAND = /^(bf|cf|cms|_?ft|json|search|tdigest|timeseries|topk|ts)\.[\w|]+$/;

const NAMES: ReadonlySet<string> = new Set([
  ...COMMANDS,
  ...CATEGORIES.map((name) => `@${name}`),
  ...Object.entries(SUBCOMMANDS).flatMap(([container, names]) =>
    wordsOf(names).map((name) => `${container}|${name}`),
  ),
]);

/** `name` is what follows the sign of a rule, in lower case. */
export function isForeignName(name: string): boolean {
  if (NAMES.has(name) || MODULE_COMMAND.test(name)) return true;
  // `replicaof|no` limits a command to a first argument.
  const command = /^(\w+)\|[\w-]+$/.exec(name)?.[1] ?? '';
  return NAMES.has(command) && !(command in SUBCOMMANDS);
}

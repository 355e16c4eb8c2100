import t from 'tap';
import { readOptions } from './options.ts';

function faultsOf(...args: string[]): readonly string[] {
  return readOptions(args)?.faults.map(({ name }) => name) ?? [];
}

t.test('a system gets only the faults it has', async (t) => {
  const [ofBalsa, ofRedis] = [faultsOf(), faultsOf('--system', 'redis')];
  t.ok(ofBalsa.includes('members') && !ofBalsa.includes('promotion'));
  t.ok(ofRedis.includes('promotion') && !ofRedis.includes('members'));
  t.throws(() => faultsOf('--faults', 'promotion'), /balsa has no fault 'promotion'/);
});

t.test('a value that means nothing is refused', async (t) => {
  for (const word of ['--time=-1', '--time=abc', '--nodes=251', '--workload=,']) {
    t.throws(() => readOptions([word]), /TIME|NODES|WORKLOAD/, word);
  }
});

t.test('gateways count as standalone ports, and only balsa has them', async (t) => {
  t.match(readOptions(['--gateways=yes']), { hasGateways: true, isStandalone: true });
  for (const word of ['--system=redis', '--servers=127.0.0.1:1'])
    t.throws(() => readOptions(['--gateways=yes', word]), /leave out SYSTEM and SERVERS/, word);
});

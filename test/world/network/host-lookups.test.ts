import type { LookupAddress } from 'node:dns';
import t from 'tap';
import { HostLookups } from '../../../src/world/network/host-lookups.ts';

t.test('callers share a slow request, and get the previous answer meanwhile', async (t) => {
  const requests: ((error: Error | null, addresses: LookupAddress[]) => void)[] = [];
  const { lookup } = new HostLookups((_host, _options, done) => requests.push(done));
  const ask = () =>
    new Promise((resolve) => lookup('a', {}, (error, found) => resolve(error?.message ?? found)));
  const answer = (address: string) => requests.shift()?.(null, [{ address, family: 4 }]);

  const both = Promise.all([ask(), ask()]);
  t.equal(requests.length, 1);
  answer('10.0.0.1');
  t.same(await both, ['10.0.0.1', '10.0.0.1']);

  t.equal(await ask(), '10.0.0.1', 'the resolver is silent');
  const moved = ask();
  t.equal(requests.length, 1);
  answer('10.0.0.2');
  t.equal(await moved, '10.0.0.2');

  const gone = ask();
  requests.shift()?.(new Error('ENOTFOUND'), []);
  t.equal(await gone, 'ENOTFOUND');
});

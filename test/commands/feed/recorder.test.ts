import t from 'tap';
import { FedDataset } from './fed-dataset.ts';

t.test('several effects form a transaction that ends in database 0', async (t) => {
  const data = new FedDataset('SET brief v PX 5');
  data.db = 3;
  data.now += 5;
  const script = "redis.call('INCR','n') redis.call('GET','n') redis.pcall('LPOP','n')";
  const sent = ['MULTI', 'DEL brief', 'SELECT 3', 'INCR n', 'SELECT 0', 'EXEC'];
  t.same(data.apply(['EVAL', script, '0']), sent);
  t.same(data.apply('raft.exec 0 3 2 GET n 3 2 DECR n'), ['SELECT 3', 'DECR n', 'SELECT 0']);
});

t.test('the first effect of each second follows a PING with the time', async (t) => {
  const data = new FedDataset();
  data.now += 1200;
  t.same(data.apply('DEL none'), []);
  t.same(data.apply('INCR n'), ['PING 1001200', 'INCR n']);
  t.same(data.apply('INCR n'), ['INCR n']);
});

t.test('a change that no command accounts for is sent as the whole key', async (t) => {
  const data = new FedDataset();
  data.keyspace.database(0).set('stray', 'v');
  t.same(data.apply('INCR stray'), ['SET stray v']);
});

t.test('a database that is emptied without a command ends the feed', async (t) => {
  const data = new FedDataset('SET k v');
  data.keyspace.database(0).clear();
  data.apply('DEL none');
  t.equal(data.keyspace.feed, null);
});

import t from 'tap';
import { FedDataset, replayed } from './fed-dataset.ts';

t.test('fields are sent with HSET, HDEL and HPEXPIREAT alone', async (t) => {
  const script = `
    HSETEX h PX 50 FIELDS 2 a 1 b 2 => HSET h a 1 b 2; HPEXPIREAT h 1000050 FIELDS 2 a b
    HINCRBYFLOAT h a 0.5 => HSET h a 1.5; HPEXPIREAT h 1000050 FIELDS 1 a
    HINCRBY h c 3 => HINCRBY h c 3
    HEXPIRE h 9 XX FIELDS 3 a c none => HPEXPIREAT h 1009000 FIELDS 1 a
    HGETEX h PERSIST FIELDS 2 b c => HSET h b 2
    HGETDEL h FIELDS 2 b none => HDEL h b
    HEXPIRE h 0 FIELDS 2 a c => DEL h`;
  t.equal(replayed(script), script);
});

t.test('level 2 removes a deadline with HPERSIST', async (t) => {
  const data = new FedDataset('HSETEX h PX 50 FIELDS 1 a 1');
  data.keyspace.level = 2;
  t.same(data.apply('HGETEX h PERSIST FIELDS 1 a'), ['HPERSIST h FIELDS 1 a']);
});

t.test('fields that expire are named, and the last one takes the key along', async (t) => {
  const data = new FedDataset('HSETEX h PX 10 FIELDS 1 a 1', 'HSETEX h PX 20 FIELDS 1 b 1');
  data.now += 10;
  t.same(data.apply('DEL none'), ['HDEL h a']);
  data.now += 10;
  t.same(data.apply('DEL none'), ['DEL h']);
});

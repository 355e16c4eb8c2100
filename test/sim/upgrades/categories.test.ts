import t from 'tap';
import { pass, scene } from '../scene.ts';
import { PlainClient, STANDALONE } from '../standalone/plain-client.ts';
import { askNode } from './nodes.ts';

const SCRIPT = "return redis.pcall('FT.CREATE', ARGV[1], 'SCHEMA', 't', 'TAG')";

t.test('new users get the categories of Redis, and older ones keep their rights', async (t) => {
  const { cluster } = scene(1, [...STANDALONE, '--raft.max-feature-level', '4']);
  const connect = () => new PlainClient(cluster.simulation, cluster.leader());
  const define = (name, rules) =>
    connect().call(...`ACL SETUSER ${name} on nopass ~* ${rules}`.split(' '));
  let made = 0;
  const mayCreate = (name) => {
    const client = connect();
    client.call('AUTH', name, 'x');
    const replies = [
      client.call('FT.CREATE', `i${made++}`, 'SCHEMA', 't', 'TAG'),
      client.call('EVAL', SCRIPT, 0, `i${made++}`),
    ];
    return replies.map((reply) =>
      reply === 'OK' ? 'yes' : /NOPERM|ACL/.test(JSON.stringify(reply)) && 'no',
    );
  };
  define('app', '+@read +@write +eval');
  define('reader', '+@all -@write');
  const rights = (...names) => names.flatMap(mayCreate).join(' ');
  t.equal(rights('app', 'reader'), 'yes yes no no');

  for (const node of cluster.nodes)
    askNode(cluster, node, 'CONFIG', 'SET', 'raft.max-feature-level', '0');
  pass(cluster, 1000);
  define('new', '+@read +@write +eval');
  define('searcher', '+@search +eval');
  t.equal(rights('app', 'reader', 'new', 'searcher'), 'yes yes no no no no yes yes');

  for (const node of cluster.nodes) node.crash('kill');
  for (const node of cluster.nodes) node.restart();
  pass(cluster, 3000);
  t.equal(new Set(cluster.converge()).size, 1);
  t.equal(rights('app', 'reader', 'new'), 'yes yes no no no no');
});

import t from 'tap';
import { FedDataset, replayed } from '../feed/fed-dataset.ts';

/** What replicas get for a command on this document. */
function sent(document: string, command: string): string {
  return replayed(`\n    JSON.SET k $ ${document} => \n    ${command} => `)
    .split(' => ')
    .at(-1) as string;
}

t.test('a command that all servers run alike is repeated', async (t) => {
  t.equal(sent('[1]', 'JSON.ARRAPPEND k $ 2'), 'JSON.ARRAPPEND k $ 2');
});

t.test('JSON.MSET is sent without the parts that it could not set', async (t) => {
  const data = new FedDataset('JSON.SET a $ {}', 'JSON.SET b $ {}');
  t.same(data.apply('JSON.MSET a $.x.y 1 b $.x 2'), ['JSON.MSET b $.x 2']);
  t.same(data.apply('JSON.MSET a $.x.y 1'), []);
  t.same(data.apply('JSON.MSET a $.x 1 b $.x 3'), ['JSON.MSET a $.x 1 b $.x 3']);
});

t.test('any other sends its result, unless the document is large', async (t) => {
  t.equal(sent('[1]', 'JSON.DEL k $[0]'), 'DEL k');
  t.match(sent('[1]', 'JSON.MERGE k $[0] 2'), /^RESTORE k /);
  t.match(sent('[1]', 'JSON.SET k $[?(@>0)] 2'), /^RESTORE k /);
  t.equal(sent(`[${'1,'.repeat(5000)}1]`, 'JSON.CLEAR k $[0]'), 'JSON.CLEAR k $[0]');
});

t.test('a merge into a large document is sent as commands that Valkey has', async (t) => {
  t.match(
    sent(
      `{"a":1,"b":{"c":"${'x'.repeat(9000)}"}}`,
      'JSON.MERGE k . {"a":null,"b":{"d":{"e":null}}}',
    ),
    /JSON.SET k \$\["b"\]\["d"\] \{\}\W+JSON.DEL k \$\["a"\]/,
  );
});

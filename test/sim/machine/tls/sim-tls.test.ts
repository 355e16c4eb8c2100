import t from 'tap';
import { NO_CERTIFICATES } from '../../../../src/base/tls-settings.ts';
import { Simulation } from '../sim-world.ts';

/** A client with this certificate, or in plaintext, sends one byte. Returns what the server has seen. */
function visit(certificate: string | null, needsTls: boolean): string[] {
  const simulation = new Simulation({ seed: 1 });
  const [server, client] = ['ca/node.crt', certificate ?? ''].map((tlsCertFile, i) => {
    const { network } = simulation.machine(`m${i}`).world;
    network.useTls(
      { ...NO_CERTIFICATES, tlsCertFile, tlsCaCertFile: 'ca/ca.crt', tlsAuthClients: 'yes' },
      () => {},
    );
    return network;
  });
  const seen: string[] = [];
  server.listen(
    { host: '', port: 1, tls: needsTls },
    {
      ready: () => {},
      accepted: (accepted) => ({
        secured: () => seen.push(accepted.security.name),
        data: (chunk) => seen.push(`${chunk}`),
        closed: (error) => seen.push(error?.name),
      }),
    },
  );
  const socket = client.connect(
    { host: 'm0', port: 1, tls: certificate !== null },
    {
      connected: () => socket.write(Buffer.from('x')),
      data: () => {},
      closed: () => {},
    },
  );
  simulation.run(1000);
  return seen;
}

t.test('a server learns the name of a client before its first byte', async (t) => {
  for (const needsTls of [true, false]) t.same(visit('ca/ann.crt', needsTls), ['ann', 'x']);
});

t.test('only a port that needs TLS refuses plaintext', async (t) => {
  t.same([visit(null, false), visit(null, true)], [['x'], ['HandshakeError']]);
});

t.test('a missing or foreign certificate is refused', async (t) => {
  for (const certificate of ['', 'other/ann.crt'])
    t.same(visit(certificate, true), ['HandshakeError']);
});

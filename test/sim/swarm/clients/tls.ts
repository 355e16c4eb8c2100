/** docs/tls.md: encrypted links and ports, logins by certificate, and the change to TLS under load. */
import type { Prng } from '../../../../src/base/prng.ts';
import { NO_CERTIFICATES, type TlsSettings } from '../../../../src/base/tls-settings.ts';
import type { SimMachine } from '../../machine/sim-machine.ts';
import { isUndisturbed } from '../actions/restarts.ts';
import type { Draft, Feature, Setting } from '../feature.ts';
import type { Node, Settings } from '../fleet.ts';
import { pick } from '../random.ts';
import type { Run } from '../run.ts';
import { sendTo } from './direct.ts';
import { repeat } from './pace.ts';
import { defineUser } from './users.ts';

export const CERTIFICATES: Settings = {
  'tls-cert-file': 'ca/node.crt',
  'tls-key-file': 'ca/node.key',
  'tls-ca-cert-file': 'ca/ca.crt',
  'tls-auth-clients-user': 'CN',
};

export const TLS_SETTING: Setting = {
  chance: ({ features }) => Number(features.includes('tls')),
  draw(random, { features }) {
    const links = { ...CERTIFICATES, 'tls-cluster': 'yes' };
    const only = { ...links, port: '0', 'tls-port': '6379' };
    // The Redis that is followed and the console's client speak no TLS.
    const needsPlain = features.includes('follow') || features.includes('key-browser');
    return pick(random, [CERTIFICATES, links, needsPlain ? links : only]);
  },
};

const isTlsOnly = ({ settings }: Pick<Draft, 'settings'>): boolean => settings['port'] === '0';

function certificate(tlsCertFile: string): TlsSettings {
  return { ...NO_CERTIFICATES, tlsCaCertFile: 'ca/ca.crt', tlsCertFile };
}

/** Reports a node that opens a plaintext connection to another, and gives the clients TLS if they need it. */
function watchConnections(run: Run): void {
  run.simulation.network.dial = (from, to) => {
    const [source, target] = [run.fleet.at(from.host.name), run.fleet.at(to.host)];
    if (to.tls) run.count('TLS connections');
    if (to.tls || target === undefined) return to;
    if (source !== undefined && !target.isForeign && 'tls-cluster' in run.scenario.settings)
      run.fail('error', `${source.name} connects to ${target.name} without TLS`);
    // balsa-admin must get there by its own options.
    if (!isTlsOnly(target) || source !== undefined || from.host.name.startsWith('admin')) return to;
    from.useTls(certificate('ca/client.crt'));
    return { ...to, tls: true };
  };
}

/** Step 2 of "Enable TLS without downtime". It excuses no error. */
async function encryptLinks(run: Run, random: Prng): Promise<void> {
  for (const node of run.fleet.servers) {
    await run.hold(random.below(2000));
    run.stir();
    node.settings['tls-cluster'] = 'yes';
    const { kind, error } = await run.ask(node, 'CONFIG', 'SET', 'tls-cluster', 'yes');
    if (kind === 'done' && error !== '') run.fail('error', `${error}, for CONFIG SET tls-cluster`);
  }
}

/** The user that a node takes the holder of the certificate `shop` for, or its error. */
async function identify(run: Run, node: Node, machine: SimMachine): Promise<unknown> {
  machine.world.network.useTls(certificate('ca/shop.crt'), () => {});
  return (await sendTo(run, { ...node.address, tls: true }, [['ACL', 'WHOAMI']], machine))[0];
}

export const tls: Feature = {
  name: 'tls',
  chance: 0.3,
  fits: ({ settings }) => Object.keys(CERTIFICATES).every((name) => name in settings),
  prepare: watchConnections,
  async run(run, random) {
    const change = 'tls-cluster' in run.scenario.settings ? null : encryptLinks(run, random);
    const machine = run.newMachine('shop');
    const isKnown = await defineUser(run, random, 'shop', 'on', '+acl|whoami');
    await repeat(run, random, 300, async () => {
      const [node, start] = [pick(random, run.fleet.nodes), run.now];
      if (node === undefined || !isKnown(node)) return;
      const user = await identify(run, node, machine);
      const mayFail = (user === undefined || user === 'LOADING') && !isUndisturbed(run, start);
      if (user === 'shop') run.count('logins by certificate');
      else if (!mayFail && isKnown(node))
        run.fail(
          'error',
          `${node.name} answers ${user} to ACL WHOAMI with the certificate of shop`,
        );
    });
    await change;
  },
};

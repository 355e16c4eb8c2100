import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { parse } from 'yaml';
import { DEPLOY, Stage, useImagePrograms } from './stage.ts';

useImagePrograms();

const EXAMPLE = readFileSync(path.join(DEPLOY, 'kubernetes/gateway-sidecar.yaml'), 'utf8');
const pod = parse(EXAMPLE).spec.template.spec;
const [sidecar] = pod.initContainers;
const ENTRYPOINT = ['env', '-u', 'BALSA_CLUSTER_PASSWORD', 'BALSA_PASSWORD=', 'balsa-entrypoint'];

t.test(
  "the sidecar's arguments give a gateway that passes its probes and stores nothing",
  async (t) => {
    const stage = new Stage(t);
    await stage.addHosts(['shop-balsa', 'sidecar']);
    const [{ name, mountPath }] = sidecar.volumeMounts;
    const [, secret, key] = /create secret generic (\S+) --from-literal (\w+)=/.exec(EXAMPLE);
    t.same(pod.volumes, [{ name, secret: { secretName: secret } }]);
    const node = await stage.startForGateway('shop-balsa', EXAMPLE, `${mountPath}/${key}`);
    const gateway = stage.start('sidecar', [...ENTRYPOINT, ...sidecar.args]);
    for (const { exec } of [sidecar.startupProbe, sidecar.readinessProbe, sidecar.livenessProbe])
      await stage.probe(new URL(exec.command.at(-1)).pathname, ['sidecar']);
    gateway.password = node.password;
    t.equal(await gateway.call('INCR', 'a'), 1);
    t.equal(await node.call('GET', 'a'), '1');
    t.equal(await gateway.stop('SIGTERM'), 0);
    t.same(readdirSync(gateway.dir), []);
  },
);

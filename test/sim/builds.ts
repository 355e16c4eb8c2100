/** The code that a simulated server runs: that of this checkout, or of an earlier release. */
import { existsSync } from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { NEWEST_LEVEL } from '../../src/base/feature-level.ts';
import { Logger } from '../../src/base/logger.ts';
import { launch } from '../../src/config/launch.ts';
import { allFeatures } from '../../src/features/all.ts';
import { ProofOfLife } from '../../src/replica/proof-of-life.ts';
import { Server } from '../../src/server/server.ts';
import { sharedScripts } from '../../src/world/lua-scripts.ts';

export const THIS_BUILD = {
  NEWEST_LEVEL,
  Logger,
  launch,
  ProofOfLife,
  allFeatures,
  Server,
  sharedScripts,
};

export type Build = typeof THIS_BUILD;

const MODULES: readonly string[] = [
  'base/feature-level',
  'base/logger',
  'config/launch',
  'replica/proof-of-life',
  'server/server',
  'world/lua-scripts',
];

/** `checkout` must have been built, as by `make previous`. */
export async function loadBuild(checkout: string): Promise<Build> {
  const hasFeatures = existsSync(path.resolve(checkout, 'src/features'));
  const names = [...MODULES, hasFeatures ? 'features/all' : 'server/http/http-port'];
  const urls = names.map((name) => pathToFileURL(path.resolve(checkout, `dist/src/${name}.js`)));
  const build = Object.assign({}, ...(await Promise.all(urls.map(({ href }) => import(href)))));
  return hasFeatures ? build : { ...build, Server: adapted(build) };
}

/** Gives the server of a release up to 0.4 its HTTP port, and the names that the checks use for its parts. */
function adapted({ Server, HttpPort }) {
  return class extends Server {
    constructor(setup) {
      super(setup);
      const { groups, replication, witnesses } = this;
      const services = { sharding: groups, replication, witnesses: witnesses?.hosted };
      Object.assign(this, { lifecycle: this, sessions: this, services });
      this.clients.relayed = this.relayed;
      if (this.settings.httpPort > 0) new HttpPort(this).open(() => {});
    }
  };
}

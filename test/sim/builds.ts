/** The code that a simulated server runs: that of this checkout, or of an earlier release. */
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { NEWEST_LEVEL } from '../../src/base/feature-level.ts';
import { Logger } from '../../src/base/logger.ts';
import { launch } from '../../src/config/launch.ts';
import { ProofOfLife } from '../../src/replica/proof-of-life.ts';
import { HttpPort } from '../../src/server/http/http-port.ts';
import { Server } from '../../src/server/server.ts';
import { sharedScripts } from '../../src/world/lua-scripts.ts';

export const THIS_BUILD = {
  NEWEST_LEVEL,
  Logger,
  launch,
  ProofOfLife,
  HttpPort,
  Server,
  sharedScripts,
};

export type Build = typeof THIS_BUILD;

const MODULES: readonly string[] = [
  'base/feature-level',
  'base/logger',
  'config/launch',
  'replica/proof-of-life',
  'server/http/http-port',
  'server/server',
  'world/lua-scripts',
];

/** `checkout` must have been built, as by `make previous`. */
export async function loadBuild(checkout: string): Promise<Build> {
  const urls = MODULES.map((name) => pathToFileURL(path.resolve(checkout, `dist/src/${name}.js`)));
  const build = Object.assign({}, ...(await Promise.all(urls.map(({ href }) => import(href)))));
  return 'dispatch' in build.Server.prototype ? { ...build, Server: adapted(build) } : build;
}

/** Gives the server of a release up to 0.4 the names under which the checks look for its parts. */
function adapted({ Server }) {
  return class extends Server {
    constructor(setup) {
      super(setup);
      Object.assign(this, { lifecycle: this, sessions: this });
      this.clients.relayed = this.relayed;
    }
  };
}

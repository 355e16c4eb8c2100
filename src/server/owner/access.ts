import { isWildcard, peerCredentials } from '../../config/address.ts';
import type { Config } from '../../config/config.ts';
import type { Settings } from '../../config/settings.ts';
import { splitLine } from '../../config/words.ts';
import { readBytes } from '../../world/rewrite-file.ts';
import type { Access } from '../../world/service/owner.ts';
import type { Files } from '../../world/world.ts';
import { aclFilePath } from '../access/user-file.ts';

/** Returns what the URLs of `start()` need to reach this node and log in. */
export function accessOf({ settings, userLines }: Config, files: Files): Access {
  const bind = settings.bind.length === 0 ? ['*'] : settings.bind;
  const bound = bind.map((address) => address.replace(/^-/, ''));
  const hasLoopback = bound.some((address) => ['127.0.0.1', '*', '0.0.0.0'].includes(address));
  const [first = '127.0.0.1'] = hasLoopback ? [] : bound;
  const lines = settings.aclfile === '' ? userLines : linesOf(files, aclFilePath(files, settings));
  const rules = lines
    .map((line) => splitLine(line) ?? [])
    .find(([word, name]) => word?.toLowerCase() === 'user' && name === 'default');
  const password = rules?.findLast((rule) => rule.startsWith('>'))?.slice(1);
  return {
    bind,
    mayAdvanceTime: settings.enableAdvanceTime,
    host: isWildcard(first) ? '::1' : first,
    password: password ?? (settings.requirepass || passwordOfGateway(settings)),
  };
}

/** A gateway knows the default user's password if it logs in as that user. */
function passwordOfGateway(settings: Settings): string {
  const { user, password } = peerCredentials(settings);
  return settings.gateway !== '' && user === 'default' ? password : '';
}

function linesOf(files: Files, path: string): string[] {
  return files.exists(path) ? readBytes(files, path).split('\n') : [];
}

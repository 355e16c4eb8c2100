import { messageOf } from '../../base/message-of.ts';
import { redisDataPath } from '../../config/redis/data-files.ts';
import type { Shared } from '../node/shared.ts';

/** Milliseconds that a stopping server waits for its files to close. */
const CLOSE_TIMEOUT = 3000;

type Parts = Pick<Shared, 'world' | 'config' | 'logger' | 'node' | 'services'>;

/** The last step of a shutdown. Everything acknowledged is already stored, so it may give up. */
export function closeFiles(host: Parts, archive: boolean, done: (isClean: boolean) => void): void {
  const { world, logger, node, services } = host;
  const timeout = world.timers.after(CLOSE_TIMEOUT, () => {
    logger.warning('Timed out waiting for the disk: exiting without closing the files');
    done(false);
  });
  node.stop((error) => {
    if (error !== null) logger.warning(`closing the log failed: ${error.message}`);
    if (archive) {
      archiveRedisData(host);
      node.archive();
    }
    const closed = (): void => {
      timeout.cancel();
      logger.warning('balsa is now ready to exit, bye bye...');
      // A removed node does not need its log again.
      done(error === null || archive);
    };
    if (services.witnesses === undefined) closed();
    else services.witnesses.close(closed);
  });
}

/** A removed node starts afresh. If it then founded a group, it would load the keys of its former one. */
function archiveRedisData({ world: { files }, config, node, logger }: Parts): void {
  if (node.replica === null) return;
  for (
    let path = redisDataPath(config, files);
    path !== null;
    path = redisDataPath(config, files)
  ) {
    const archived = `${path}.${node.replica.self}.bak`;
    try {
      files.rename(path, archived);
    } catch (error) {
      logger.warning(
        `Cannot archive ${path}: ${messageOf(error)}. Move it away before the next start`,
      );
      return;
    }
    logger.notice(`${path} archived as ${archived}`);
  }
}

import type { Shared } from '../node/shared.ts';

/** Milliseconds that a stopping server waits for its files to close. */
const CLOSE_TIMEOUT = 3000;

/** The last step of a shutdown. Everything acknowledged is already stored, so it may give up. */
export function closeFiles(
  { world, logger, node }: Shared,
  archive: boolean,
  done: (isClean: boolean) => void,
): void {
  const timeout = world.timers.after(CLOSE_TIMEOUT, () => {
    logger.warning('Timed out waiting for the disk: exiting without closing the files');
    done(false);
  });
  node.stop((error) => {
    timeout.cancel();
    if (error !== null) logger.warning(`closing the log failed: ${error.message}`);
    if (archive) node.archive();
    logger.warning('balsa is now ready to exit, bye bye...');
    done(error === null);
  });
}

import { messageOf } from '../base/message-of.ts';
import type { Settings } from '../config/settings.ts';
import { encryptsLinks } from '../replica/links/peer-link.ts';
import type { Shared } from './node/shared.ts';

/**
 * Takes the certificates that `settings` name, if any. Returns what is wrong with them; the ones in
 * use stay then.
 */
export function useCertificates(
  { world, logger }: Pick<Shared, 'world' | 'logger'>,
  settings: Settings,
): string | null {
  const { tlsPort, tlsCertFile, tlsCaCertFile, tlsCaCertDir } = settings;
  const links = encryptsLinks(settings);
  if (tlsPort > 0 && tlsCertFile === '') return 'tls-port needs tls-cert-file and tls-key-file';
  if (links && tlsCaCertFile === '' && tlsCaCertDir === '') {
    return 'tls-cluster needs tls-ca-cert-file or tls-ca-cert-dir, to check the certificates of other nodes';
  }
  if (links && tlsCertFile === '') {
    return 'tls-cluster needs tls-cert-file and tls-key-file: other nodes connect to this one with TLS';
  }
  try {
    world.network.useTls(settings, (text) => logger.warning(text));
    return null;
  } catch (error) {
    return messageOf(error);
  }
}

/** Whether a change of this parameter concerns {@link useCertificates}. */
export function concernsEncryption(parameter: string): boolean {
  return parameter.startsWith('tls-') || parameter === 'raft.tls-enabled';
}

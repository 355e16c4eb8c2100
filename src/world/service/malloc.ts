/**
 * glibc reads these only when a process starts. Without them it keeps the memory of deleted large values, and
 * a reserve for each thread. bin/balsa-server, the systemd units and the image set them too.
 */
export const MALLOC_SETTINGS: Readonly<Record<string, string>> = {
  MALLOC_MMAP_THRESHOLD_: '131072',
  MALLOC_TRIM_THRESHOLD_: '8388608',
  MALLOC_ARENA_MAX: '2',
};

// A library for LD_PRELOAD that makes every fsync and fdatasync take ADDED_US microseconds longer.
#define _GNU_SOURCE
#include <errno.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static int slowly(long call, int descriptor) {
  struct timespec left = {ADDED_US / 1000000, ADDED_US % 1000000 * 1000};
  // By default, Linux may wake a thread 50 microseconds late.
  prctl(PR_SET_TIMERSLACK, 1);
  while (nanosleep(&left, &left) != 0 && errno == EINTR) continue;
  return syscall(call, descriptor);
}

int fsync(int descriptor) { return slowly(SYS_fsync, descriptor); }

int fdatasync(int descriptor) { return slowly(SYS_fdatasync, descriptor); }

// `slow-link PORT TARGET` passes connections on from one loopback port to another, and adds ADDED_US
// microseconds to their round trip, half in each direction. Node's timers are too coarse for that.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

// With this many chunks under way in one direction, the sender has to wait.
#define CHUNKS 64
#define SECOND 1000000000LL

struct chunk {
  long long due;
  ssize_t length;
  char bytes[64 * 1024];
};

struct direction {
  int from, to;
  struct chunk chunks[CHUNKS];
};

static long long nanoseconds(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * SECOND + now.tv_nsec;
}

// Reading goes on while earlier chunks wait, so each is delayed only once. The end of the input is a chunk too.
static void *carry(void *argument) {
  struct direction *way = argument;
  for (unsigned long sent = 0, received = 0, has_ended = 0;;) {
    struct chunk *oldest = &way->chunks[sent % CHUNKS];
    long long wait = sent == received ? SECOND : oldest->due - nanoseconds();
    if (wait <= 0) {
      if (oldest->length <= 0 || write(way->to, oldest->bytes, oldest->length) != oldest->length) exit(0);
      sent++;
      continue;
    }
    struct pollfd input = {.fd = way->from, .events = POLLIN};
    struct timespec timeout = {wait / SECOND, wait % SECOND};
    if (ppoll(&input, !has_ended && received - sent < CHUNKS, &timeout, NULL) <= 0) continue;
    struct chunk *newest = &way->chunks[received++ % CHUNKS];
    newest->due = nanoseconds() + ADDED_US * 1000LL / 2;
    newest->length = read(way->from, newest->bytes, sizeof newest->bytes);
    has_ended = newest->length <= 0;
  }
}

static struct sockaddr_in loopback(const char *port) {
  return (struct sockaddr_in){
      .sin_family = AF_INET, .sin_port = htons(atoi(port)), .sin_addr = {htonl(INADDR_LOOPBACK)}};
}

// Serves one connection in a process of its own, which ends with that connection or with its parent.
static void serve(int client, struct sockaddr_in target) {
  static struct direction there, back;
  int on = 1, server = socket(AF_INET, SOCK_STREAM, 0);
  pthread_t thread;
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  prctl(PR_SET_TIMERSLACK, 1);
  if (connect(server, (struct sockaddr *)&target, sizeof target) != 0) exit(1);
  setsockopt(client, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  setsockopt(server, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  there.from = back.to = client;
  there.to = back.from = server;
  if (pthread_create(&thread, NULL, carry, &back) != 0) exit(1);
  carry(&there);
}

int main(int count, char **words) {
  if (count != 3) return 2;
  struct sockaddr_in own = loopback(words[1]);
  int on = 1, listener = socket(AF_INET, SOCK_STREAM, 0);
  setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (bind(listener, (struct sockaddr *)&own, sizeof own) != 0 || listen(listener, 64) != 0) {
    perror("slow-link");
    return 1;
  }
  signal(SIGCHLD, SIG_IGN);
  fputs("listening\n", stderr);
  for (;;) {
    int client = accept(listener, NULL, NULL);
    if (client < 0) continue;
    if (fork() == 0) serve(client, loopback(words[2]));
    close(client);
  }
}

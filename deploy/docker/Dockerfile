# In the root of the repository: docker build -f deploy/docker/Dockerfile -t balsa:0.4.0 .
FROM node:24-slim AS build
WORKDIR /source
COPY . .
RUN npm pack --loglevel warn && npm install --global --prefix /opt/balsa ./balsa-*.tgz
# A server that stops leaves its compiled code in the package, where no container could write it.
RUN node -e "require('/opt/balsa/lib/node_modules/balsa').start({ nodes: 3 }).then((cluster) => cluster.stop())"

FROM node:24-slim
# A new volume gets the mode of /data, so that any --user can write to it.
RUN apt-get update \
 && apt-get install --yes --no-install-recommends ca-certificates curl rclone redis-tools tini \
 && rm -rf /var/lib/apt/lists/* \
 && ln -s balsa-entrypoint /usr/local/bin/redis-server \
 && install -d -o node -g node -m 1777 /data
COPY --from=build /opt/balsa /opt/balsa
COPY deploy/backup/balsa-backup deploy/docker/balsa-entrypoint /usr/local/bin/
ENV PATH=/opt/balsa/bin:$PATH
# Without these, glibc keeps the memory of deleted large values, and a reserve for each thread.
ENV MALLOC_MMAP_THRESHOLD_=131072 MALLOC_TRIM_THRESHOLD_=8388608 MALLOC_ARENA_MAX=2
# What balsa-backup would store here ends with the container.
ENV BALSA_BACKUP_VOLATILE="/tmp /var/tmp /home /dev/shm"
# The user "node", by number so that Kubernetes can see that it is not root.
USER 1000:1000
WORKDIR /data
VOLUME /data
EXPOSE 6379 8001
HEALTHCHECK --interval=10s --start-period=1m CMD ["curl", "-fsS", "--noproxy", "*", "http://127.0.0.1:8001/readyz"]
ENTRYPOINT ["balsa-entrypoint"]

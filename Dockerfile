# The image of `scripts/package image`, for machines that are not Debian:
#
#   docker build -t kq .
#   docker build -t kq:root --build-arg RUN_AS=0 .

ARG BUILDER=node:22-bookworm-slim
FROM $BUILDER AS build
WORKDIR /source
COPY . .
RUN apt-get update && scripts/deno run --quiet -A scripts/packaging/image.ts /image

FROM scratch
ARG RUN_AS=1000
COPY --from=build /image /
USER $RUN_AS:$RUN_AS
ENV PATH=/usr/local/bin:/usr/bin:/usr/lib/kq/bin DENO_DIR=/cache KAFKA_HOME=/opt/kafka KQ_FAST_PATHS=all KQ_IMAGE=1 KQ_RUN_DIR=/tmp/kq
WORKDIR /data
VOLUME /data
EXPOSE 9092/tcp
STOPSIGNAL SIGTERM
ENTRYPOINT ["/usr/lib/kq/image/entrypoint"]
CMD ["/usr/lib/kq/image/start"]

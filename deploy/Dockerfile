# Builds the Weir image. Run this in the root of the repository:
#
#   docker build -f deploy/Dockerfile -t weir:0.6.0 .

ARG BASE=node:26-slim

FROM ${BASE} AS build
WORKDIR /src
COPY package.json package-lock.json ./
RUN npm ci --ignore-scripts --no-audit --no-fund
COPY . .
# The image gets the files of the npm package, and the production dependencies at their locked versions.
RUN npm run build && npm pack --ignore-scripts \
  && mkdir -p /opt/weir && tar -xzf weir-*.tgz -C /opt/weir --strip-components=1 && cp package-lock.json /opt/weir
WORKDIR /opt/weir
RUN npm ci --omit=dev --ignore-scripts --no-audit --no-fund \
  && find . -type f \( -name '*.map' -o -name '*.d.ts' \) -delete && rm -rf dist/commonjs \
  && chmod +x dist/src/cli/main.js

FROM ${BASE}
COPY --from=build /opt/weir /opt/weir
RUN ln -s /opt/weir/dist/src/cli/main.js /usr/local/bin/weir && install -d -o 1000 -g 1000 /var/lib/weir
# Kubernetes can verify runAsNonRoot only for a numeric user.
USER 1000:1000
WORKDIR /var/lib/weir
VOLUME /var/lib/weir
EXPOSE 7201-7203 7301-7303 8081-8083 9092-9094
ENTRYPOINT ["weir"]
CMD ["up", "--bind", "0.0.0.0", "--data", "/var/lib/weir/cluster"]

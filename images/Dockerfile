# Every member of a lab runs from this image: control plane, and nodes with an engine inside.
# Classic-builder subset only, so that docker build, BuildKit and both generations of Compose take it.
ARG NODE_BASE=node:24-trixie-slim

# Sorts the context into small folders, so that an edited source does not install everything anew. Only this stage reads the context,
# because a fresh clone lacks files that "npm run images" adds.
FROM ${NODE_BASE} AS context
LABEL kubelab.image=context
WORKDIR /kubelab
COPY . ./
RUN node images/sort-context.ts /sorted

# npm's settings may hold a token, so npm runs in stages that do not become part of the image.
FROM ${NODE_BASE} AS npm
LABEL kubelab.image=npm
WORKDIR /kubelab
COPY --from=context /sorted/manifests ./
COPY --from=context /sorted/machine /machine
ENV NODE_EXTRA_CA_CERTS=/machine/authorities.pem npm_config_userconfig=/machine/npmrc

# Without what is optional: that is Node, which is here already.
FROM npm AS dependencies
ARG NPM_CONFIG_REGISTRY
ARG npm_config_registry
RUN test -d node_modules || npm ci --omit=dev --omit=optional --ignore-scripts --no-audit --no-fund

# The dashboard's page and the members' bundles, unless the context brings them.
FROM npm AS compiled
ARG NPM_CONFIG_REGISTRY
ARG npm_config_registry
COPY --from=context /sorted/steps /steps
RUN test ! -f /steps/compile || npm ci --workspaces --include=dev --ignore-scripts --no-audit --no-fund
COPY --from=context /kubelab ./
RUN test ! -f /steps/compile || node images/compile.ts

FROM ${NODE_BASE}
LABEL kubelab.image=lab
COPY --from=context /kubelab/images/install-packages.sh /tmp/
RUN sh /tmp/install-packages.sh
COPY --from=context /sorted/machine/authorities.pem /tmp/
RUN cat /tmp/authorities.pem >>/etc/ssl/certs/ca-certificates.crt && rm /tmp/authorities.pem /tmp/install-packages.sh

WORKDIR /kubelab
COPY --from=dependencies /kubelab ./
COPY --from=context /kubelab/proto ./proto
COPY --from=context /kubelab/packages ./packages
COPY --from=context /kubelab/images/warm.ts /kubelab/images/member.sh ./images/
COPY --from=compiled /kubelab/packages/dashboard/dist ./packages/dashboard/dist
COPY --from=compiled /kubelab/.cache/members/image ./.cache/members/current
# Sources are TypeScript: stripped and compiled once here, not at every start.
ENV NODE_COMPILE_CACHE=/kubelab/.cache
# One arena for all threads: glibc keeps what each of several freed.
ENV MALLOC_ARENA_MAX=1
RUN node images/warm.ts
ENTRYPOINT ["sh", "/kubelab/images/member.sh"]

/**
 * Routes for listing, tagging and removing images, and for transferring them to and from archives and
 * registries.
 */
import type { ServerResponse } from 'node:http';
import { errorMessage } from '@kubelab/component-base';
import type { RegistryCredentials } from '../../core/runtime.ts';
import { HttpError } from '../../http-error.ts';
import { isTrue } from './container-routes.ts';
import { hasLabels, parseFilters } from './filters.ts';
import {
  historyOf,
  IMAGE_FILTERS,
  inspectedImage,
  isWantedImage,
  listedImage,
  type NodeImage,
} from './image.ts';
import { fullName, shortName } from './names.ts';
import type { NodeEngine } from './node-engine.ts';
import type { Exchange, Route } from './server.ts';

export const imageRoutes: readonly Route[] = [
  {
    on: 'GET /images/json',
    async handle({ engine, query, reply }) {
      const filters = parseFilters(query.get('filters'), IMAGE_FILTERS);
      const all = await engine.images();
      reply(200, all.filter((image) => isWantedImage(image, filters, all)).map(listedImage));
    },
  },
  {
    on: 'GET /images/get',
    handle: (exchange) =>
      save(
        exchange,
        exchange.query.getAll('names').flatMap((names) => names.split(',')),
      ),
  },
  { on: 'GET /images/{name}/get', handle: (exchange) => save(exchange, [exchange.parts['name'] ?? '']) },
  {
    on: 'GET /images/{name}/json',
    handle: async ({ engine, parts, reply }) =>
      reply(200, inspectedImage(await engine.findImage(parts['name'] ?? ''))),
  },
  {
    on: 'GET /images/{name}/history',
    handle: async ({ engine, parts, reply }) =>
      reply(200, historyOf(await engine.findImage(parts['name'] ?? ''))),
  },
  {
    on: 'POST /images/load',
    handle: ({ engine, request, stream }) =>
      progress(stream('application/json'), async (send) => {
        for (const name of await engine.ctr.import(request))
          send({ stream: `Loaded image: ${shortName(name)}\n` });
      }),
  },
  {
    on: 'POST /images/{name}/tag',
    async handle({ engine, parts, query, reply }) {
      const image = await engine.findImage(parts['name'] ?? '');
      await engine.ctr.tag(nameOf(image), fullName(tagged(query.get('repo') ?? '', query.get('tag'))));
      reply(201);
    },
  },
  { on: 'POST /images/create', handle: pull },
  {
    on: 'POST /images/{name}/push',
    handle: ({ engine, parts, query, request, stream }) =>
      progress(stream('application/json'), async (send) => {
        const name = tagged(parts['name'] ?? '', query.get('tag'));
        send({ status: `The push refers to repository [${fullName(name).replace(/:[^:/]*$/, '')}]` });
        const image = await engine.findImage(name);
        if (!image.names.includes(fullName(name))) throw new HttpError(404, `tag does not exist: ${name}`);
        await engine.ctr.push(fullName(name), credentialsOf(request.headers['x-registry-auth']));
        send({ status: `${name}: pushed` });
      }),
  },
  { on: 'POST /images/prune', handle: prune },
  { on: 'DELETE /images/{name}', handle: remove },
];

function tagged(name: string, tag: string | null): string {
  if (tag === null || tag === '') return name;
  return `${name}${tag.includes(':') ? '@' : ':'}${tag}`;
}

function nameOf(image: NodeImage): string {
  const name = image.names[0] ?? image.digests[0];
  if (name === undefined) throw new HttpError(409, `${image.id} has no name, so containerd cannot find it`);
  return name;
}

/** Streams progress lines. An error is sent as one of the lines, because the response has already started. */
async function progress(
  response: ServerResponse,
  work: (send: (line: object) => void) => Promise<void>,
): Promise<void> {
  const send = (line: object) => void response.write(`${JSON.stringify(line)}\r\n`);
  try {
    await work(send);
  } catch (error) {
    send({ errorDetail: { message: errorMessage(error) }, error: errorMessage(error) });
  }
  response.end();
}

async function pull({ engine, query, request, stream }: Exchange): Promise<void> {
  const from = query.get('fromImage');
  if (from === null || from === '')
    throw new HttpError(
      501,
      '"docker import" is not supported with containerd: use "docker load" with an archive from "docker save"',
    );
  const name = tagged(from, query.get('tag'));
  await progress(stream('application/json'), async (send) => {
    send({
      status: `Pulling from ${shortName(fullName(from)).replace(/:[^:/]*$/, '')}`,
      id: query.get('tag') ?? 'latest',
    });
    await engine.runtime.pullImage(fullName(name), credentialsOf(request.headers['x-registry-auth']));
    send({ status: `Status: Downloaded newer image for ${name}` });
  });
}

/** Decodes the client's registry credentials from a header that contains base64-encoded JSON. */
function credentialsOf(header: string | string[] | undefined): RegistryCredentials | undefined {
  if (typeof header !== 'string' || header === '') return undefined;
  const login = JSON.parse(Buffer.from(header, 'base64url').toString('utf8')) as Record<string, string>;
  const { username = '', password = '' } = login;
  return username === '' ? undefined : { username, password };
}

async function save({ engine, stream }: Exchange, wanted: readonly string[]): Promise<void> {
  const names = await Promise.all(
    wanted.map(async (name) => {
      const image = await engine.findImage(name);
      return image.names.includes(fullName(name)) ? fullName(name) : nameOf(image);
    }),
  );
  if (names.length === 0) throw new HttpError(400, 'no image was specified');
  await engine.ctr.save(names, () => stream('application/x-tar'));
}

async function remove({ engine, parts, query, reply }: Exchange): Promise<void> {
  const wanted = parts['name'] ?? '';
  const image = await engine.findImage(wanted);
  const isName = image.names.includes(fullName(wanted));
  const isForced = isTrue(query.get('force'));
  if (isName && image.names.length > 1) {
    await engine.ctr.untag(fullName(wanted));
    return reply(200, [{ Untagged: shortName(fullName(wanted)) }]);
  }
  if (!isName && image.names.length > 1 && !isForced)
    throw new HttpError(
      409,
      `conflict: unable to delete ${wanted} (must be forced) - image is referenced in multiple repositories`,
    );
  const user = await userOfImage(engine, image);
  if (user !== undefined && (!isForced || user.state === 'running')) {
    const way = user.state === 'running' ? 'cannot be forced' : 'must force';
    const use = `container ${user.id.slice(0, 12)} is using its referenced image ${shortId(image)}`;
    throw new HttpError(409, `conflict: unable to remove repository reference "${wanted}" (${way}) - ${use}`);
  }
  await engine.runtime.removeImage(image.id);
  reply(200, [...image.names.map((name) => ({ Untagged: shortName(name) })), { Deleted: image.id }]);
}

function shortId({ id }: NodeImage): string {
  return id.replace('sha256:', '').slice(0, 12);
}

async function userOfImage(engine: NodeEngine, { id, names }: NodeImage) {
  const users = (await engine.containers()).filter(
    ({ imageId }) => imageId === id || names.some((name) => name === imageId),
  );
  return users.find(({ state }) => state === 'running') ?? users[0];
}

/** Removes unused images that have no name. With the filter `dangling=false`, removes all unused images. */
async function prune({ engine, query, reply }: Exchange): Promise<void> {
  const filters = parseFilters(query.get('filters'), ['dangling', 'label']);
  const all = (filters['dangling'] ?? []).some((value) => /^(0|f|false)$/i.test(value));
  const removed: NodeImage[] = [];
  for (const image of await engine.images()) {
    if (!hasLabels(image.config.config?.Labels ?? {}, filters['label'])) continue;
    if ((image.names.length > 0 && !all) || (await userOfImage(engine, image)) !== undefined) continue;
    await engine.runtime.removeImage(image.id);
    removed.push(image);
  }
  reply(200, {
    ImagesDeleted: removed.map(({ id }) => ({ Deleted: id })),
    SpaceReclaimed: removed.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
  });
}

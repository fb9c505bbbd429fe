/** Tells a process in one of a lab's containers which lab that is. */
import { readFile } from 'node:fs/promises';
import { docker } from './engine.ts';
import { COMPOSE_LABELS, LABELS } from './objects.ts';

export interface OwnContainer {
  /** The id of the image that all members run from. */
  readonly image: string;
  /** The `--filter` arguments that select this lab's containers. */
  readonly filter: readonly string[];
  /** The lab's folder on the host. A Compose lab has none. */
  readonly folder?: string | undefined;
  /** The name of a Compose lab's project, and the folder of `docker-compose.yml` on the host. */
  readonly project?: string | undefined;
  readonly projectFolder?: string | undefined;
}

/** Reads the container's id from `/proc/self/mountinfo`, where it appears in the paths of mounted files. */
export async function findOwnContainer(): Promise<OwnContainer> {
  const mounts = await readFile('/proc/self/mountinfo', 'utf8');
  const id = /[/-]containers\/([0-9a-f]{64})\//.exec(mounts)?.[1];
  if (id === undefined) throw new Error('this process is not running in a container of the lab');

  const format = '[{{json .Config.Labels}},{{json .Image}}]';
  const text = await docker('inspect', '--type', 'container', '--format', format, id);
  const [labels, image] = JSON.parse(text) as [Readonly<Record<string, string>>, string];
  const filterBy = (...names: string[]) => names.map((name) => `--filter=label=${name}=${labels[name]}`);

  // Filter by name too, because a lab that was restored from a backup has the same id as the original.
  if (labels[LABELS.id] !== undefined)
    return { image, filter: filterBy(LABELS.id, LABELS.lab), folder: labels[LABELS.folder] };

  const project = labels[COMPOSE_LABELS.project];
  if (project === undefined) throw new Error('this container does not belong to a lab');
  return {
    image,
    filter: filterBy(COMPOSE_LABELS.project),
    project,
    projectFolder: labels[COMPOSE_LABELS.folder],
  };
}

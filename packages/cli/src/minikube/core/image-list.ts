/** The output of `minikube image ls`. Pure. */
import { normalizeImage } from '@kubelab/api/image-name';
import { barTable } from './output.ts';

export const DOCKER_IMAGES = ['images', '--no-trunc', '--format={{.ID}} {{.Repository}}:{{.Tag}} {{.Size}}'];
const UNITS = ['B', 'kB', 'MB', 'GB', 'TB'];

/** Merges what `DOCKER_IMAGES` printed on the nodes. The result has the fields of minikube's JSON. */
export function parseImages(text: string) {
  const rows = [...new Set(text.split('\n'))].filter((line) => line && !line.includes('<none>'));
  const byId = Map.groupBy(
    rows.map((line) => line.split(' ')),
    ([id = '']) => id.replace('sha256:', ''),
  );
  return Array.from(byId, ([id, tags]) => {
    const size = tags[0]?.[2] ?? '';
    const bytes = Number.parseFloat(size) * 1000 ** UNITS.indexOf(size.replace(/^[\d.e+]+/, ''));
    const repoTags = [...new Set(tags.map(([, name = '']) => normalizeImage(name)))];
    return { id, repoDigests: [], repoTags, size: String(Math.round(bytes)) };
  });
}

export function imageText(images: ReturnType<typeof parseImages>, format: 'short' | 'table'): string {
  const rows = images
    .flatMap(({ id, repoTags, size }) => repoTags.map((name) => ({ name, id, size })))
    .toSorted((a, b) => (a.name < b.name ? 1 : -1));
  if (format === 'short') return rows.map(({ name }) => `${name}\n`).join('');

  return barTable([
    ['IMAGE', 'TAG', 'IMAGE ID', 'SIZE'],
    ...rows.map(({ name, id, size }) => {
      const power = Math.floor((size.length - 1) / 3);
      const rounded = Number((Number(size) / 1000 ** power).toPrecision(3));
      return [...name.split(/:(?=[^:]*$)/), id.slice(0, 13), `${rounded}${UNITS[power]}`];
    }),
  ]);
}

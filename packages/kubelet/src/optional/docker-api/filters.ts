import { attempt } from '@kubelab/component-base';
import { HttpError } from '../../http-error.ts';

/** The filters of a request: name → accepted values. */
export type Filters = Readonly<Record<string, readonly string[]>>;

/** Parses `{"name":{"web":true}}`, or older clients' `{"name":["web"]}`. */
export function parseFilters(text: string | null, known: readonly string[]): Filters {
  const given = attempt<unknown>(() => JSON.parse(text === null || text === '' ? '{}' : text));
  if (given === undefined) throw new HttpError(400, 'invalid filters: not valid JSON');
  const filters = Object.entries(given as Record<string, object>).map(([name, values]) => {
    if (!known.includes(name))
      throw new HttpError(400, `invalid filter '${name}': supported filters are ${known.join(', ')}`);
    return [name, Array.isArray(values) ? values.map(String) : Object.keys(values)] as const;
  });
  return Object.fromEntries(filters);
}

/** Reports whether any of the filter's values matches. A filter without values matches everything. */
export function anyOf(values: readonly string[] | undefined, fits: (value: string) => boolean): boolean {
  return values === undefined || values.length === 0 || values.some(fits);
}

/** Reports whether `labels` matches every filter in `wanted`. A filter is either `name` or `name=value`. */
export function hasLabels(
  labels: Readonly<Record<string, string>>,
  wanted: readonly string[] | undefined = [],
): boolean {
  return wanted.every((label) => {
    const [name = '', value] = label.split(/=(.*)/s, 2);
    return value === undefined ? Object.hasOwn(labels, name) : labels[name] === value;
  });
}

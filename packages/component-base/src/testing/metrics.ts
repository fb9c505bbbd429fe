import type { Labels, Metrics } from '../metrics.ts';

/**
 * Scrapes a registry, or reads the text of a scrape, and adds up the samples that have this name and these
 * labels. Returns undefined if there are none. For a histogram, add `_count`, `_sum` or `_bucket` to the
 * name.
 */
export async function metricValue(
  source: Metrics | string,
  name: string,
  labels: Labels = {},
): Promise<number | undefined> {
  const text = typeof source === 'string' ? source : await source.text();
  const values = [...text.matchAll(new RegExp(`^${name}(?:\\{(.*)\\})? (\\S+)`, 'gm'))]
    .filter(([, has = '']) =>
      Object.entries(labels).every(([key, value]) => `,${has}`.includes(`,${key}="${value}"`)),
    )
    .map(([, , value]) => Number(value));
  return values.length === 0 ? undefined : values.reduce((sum, value) => sum + value);
}

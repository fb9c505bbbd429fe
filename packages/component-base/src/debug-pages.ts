/**
 * The pages that every Kubernetes component serves: `/statusz` shows the status of the process, `/flagz` its
 * flags, and `/metrics` its metrics. Each is plain text, unless the `Accept` header asks for another format.
 * Import this file when the first request arrives, because most processes never get one.
 */
import { FeatureGates } from './feature-gates/feature-gates.ts';
import { acceptedClauses, type MediaType } from './media-type.ts';
import { type Metrics, METRICS_CONTENT_TYPE } from './metrics.ts';
import { metricsProtobuf, PROTOBUF_CONTENT_TYPE } from './metrics-protobuf.ts';
import { KUBERNETES_MINOR, KUBERNETES_VERSION } from './version.ts';

const GROUP = 'config.k8s.io';
const PLAIN_TEXT = 'text/plain; charset=utf-8';
const NO_INTERFACE =
  'This endpoint is not meant to be machine parseable, has no formatting compatibility guarantees ' +
  'and is for debugging purposes only.';

export interface DebuggedComponent {
  readonly name: string;
  /** No flag is redacted, because secrets are only passed as file paths. */
  readonly flags: object;
  readonly metrics: Metrics;
  readonly startedMs: number;
  readonly nowMs: number;
  /** The other paths that are useful for troubleshooting. */
  readonly paths: readonly string[];
}

export interface DebugPage {
  readonly code: number;
  readonly type: string;
  readonly body: string | Buffer;
  readonly warning?: string;
}

/** Returns undefined for any other path, and for a page that a feature gate turns off. */
export async function debugPage(
  component: DebuggedComponent,
  path: string,
  accept = '',
): Promise<DebugPage | undefined> {
  const { name, flags, metrics } = component;
  const features = new FeatureGates((flags as { 'feature-gates'?: string[] })['feature-gates']);
  const accepted = acceptedClauses(accept);
  const hasFlagz = features.enabled('ComponentFlagz');

  if (path === '/flagz' && hasFlagz) return formatted(name, flagz(flags), accepted);
  if (path === '/statusz' && features.enabled('ComponentStatusz'))
    return formatted(name, statusz(component, hasFlagz), accepted);
  if (path !== '/metrics') return undefined;

  const preferred = accepted.find((one) => isText(one) || isMetricFamilies(one));
  if (preferred !== undefined && !isText(preferred) && features.enabled('NativeHistograms'))
    return { code: 200, type: PROTOBUF_CONTENT_TYPE, body: metricsProtobuf(await metrics.scrape()) };
  return { code: 200, type: METRICS_CONTENT_TYPE, body: await metrics.text() };
}

/** Returns the response headers of a page. */
export function headersOf({ type, warning }: DebugPage): Record<string, string> {
  return { 'content-type': type, ...(warning !== undefined && { warning: `299 - "${warning}"` }) };
}

const isText = ({ type }: MediaType): boolean => ['', '*/*', 'text/*', 'text/plain'].includes(type);

const isMetricFamilies = ({ type, params: { proto, encoding } }: MediaType): boolean =>
  type === 'application/vnd.google.protobuf' &&
  proto === 'io.prometheus.client.MetricFamily' &&
  encoding === 'delimited';

interface Content {
  readonly kind: 'Statusz' | 'Flagz';
  readonly lines: readonly string[];
  readonly fields: object;
}

function flagz(flags: object): Content {
  const sorted = Object.entries(flags)
    .map(([name, value = '']) => [name, String(value)] as const)
    .toSorted(([a], [b]) => (a < b ? -1 : 1));
  const lines = sorted.map(([name, value]) => `${name}=${value}`);
  return { kind: 'Flagz', lines, fields: { flags: Object.fromEntries(sorted) } };
}

function statusz({ startedMs, nowMs, paths: others }: DebuggedComponent, hasFlagz: boolean): Content {
  const uptimeSeconds = Math.max(0, Math.floor((nowMs - startedMs) / 1000));
  const minutes = Math.floor(uptimeSeconds / 60);
  const twoDigits = (number: number) => String(number).padStart(2, '0');
  const fields = {
    startTime: new Date(startedMs).toISOString().replace(/\.\d+Z$/, 'Z'),
    uptimeSeconds,
    goVersion: process.version,
    binaryVersion: KUBERNETES_VERSION.slice(1),
    emulationVersion: `1.${KUBERNETES_MINOR}`,
    paths: [...others, '/metrics', '/statusz', ...(hasFlagz ? ['/flagz'] : [])].toSorted(),
  };

  const lines = [
    `Started: ${new Date(startedMs).toUTCString()}`,
    `Up: ${Math.floor(minutes / 60)} hr ${twoDigits(minutes % 60)} min ${twoDigits(uptimeSeconds % 60)} sec`,
    `Node.js version: ${process.version}`,
    `Binary version: ${fields.binaryVersion}`,
    `Emulation version: ${fields.emulationVersion}`,
    `Paths: ${fields.paths.join(' ')}`,
  ];
  return { kind: 'Statusz', lines, fields };
}

/** JSON or YAML is only returned if the client names the kind and version, because the format may change. */
function formatted(
  name: string,
  { kind, lines, fields }: Content,
  accepted: readonly MediaType[],
): DebugPage {
  const page = kind.toLowerCase();
  for (const clause of accepted) {
    if (isText(clause))
      return {
        code: 200,
        type: PLAIN_TEXT,
        body: `\n${name} ${page}\nWarning: ${NO_INTERFACE}\n\n${lines.join('\n')}\n`,
      };

    const {
      type,
      params: { as, v, g },
    } = clause;
    if ((type !== 'application/json' && type !== 'application/yaml') || as !== kind || g !== GROUP) continue;
    if (v !== 'v1beta1' && v !== 'v1alpha1') continue;
    const object = { kind, apiVersion: `${GROUP}/${v}`, metadata: { name }, ...fields };
    const warning = `This version of the ${page} endpoint is deprecated. Please use a newer version.`;
    const body = type === 'application/json' ? JSON.stringify(object) : yamlOf(object);
    return { code: 200, type, body, ...(v === 'v1alpha1' && { warning }) };
  }

  const types = `text/plain, application/json;as=${kind};v=v1beta1;g=${GROUP}`;
  return { code: 406, type: PLAIN_TEXT, body: `only the following media types are accepted: ${types}\n` };
}

/** Every JSON value is valid YAML, so no YAML library has to be loaded. */
function yamlOf(object: object): string {
  return Object.entries(object)
    .map(([key, value]) => `${key}: ${JSON.stringify(value)}\n`)
    .join('');
}

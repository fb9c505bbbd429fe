import { type KubeObject, queryBoolean } from '@kubelab/api';
import type { Admission, Attributes } from '../contracts/admission.ts';
import type { Call } from '../registry/call.ts';
import { attributesOf } from '../registry/create.ts';

const STREAMS = new Set(['stdin', 'stdout', 'stderr', 'tty']);

/**
 * Runs admission for exec, attach, port-forward and proxy. Nothing is stored, but webhooks and policies may
 * reject the connection.
 */
export async function admitConnection(call: Call, admission: Admission): Promise<void> {
  const attributes: Attributes = {
    // Pass an empty query, so that it is not parsed as write options. The real query configures the
    // connection or is meant for the proxied server.
    ...attributesOf({ ...call, query: new URLSearchParams() }, 'CONNECT', undefined, undefined),
    // The options object has no metadata, so it is not a real `KubeObject`. Plugins that handle CONNECT do
    // not expect any metadata.
    object: { kind: call.subresource?.kind, apiVersion: 'v1', ...optionsOf(call) } as unknown as KubeObject,
  };
  await admission.admit(attributes);
  await admission.validate(attributes);
}

function optionsOf({ info, query }: Call): Readonly<Record<string, unknown>> {
  if (info.subresource === 'proxy') return info.rest.length === 0 ? {} : { path: info.rest.join('/') };
  const options: Record<string, unknown> = {};
  for (const name of new Set(query.keys())) {
    const values = query.getAll(name);
    if (name === 'command') options[name] = values;
    else if (name === 'ports') options[name] = values.map(Number);
    else options[name] = STREAMS.has(name) ? queryBoolean(values[0]) : values[0];
  }
  return options;
}

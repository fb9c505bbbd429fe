import { yamlLibrary } from '@kubelab/api/server';
import { wholeBody } from '../core/large-body.ts';
import { negotiate } from '../core/media-type.ts';
import type { ApiRequest, BodyResponse } from '../request/messages.ts';
import { body } from './body.ts';

export function yamlBody(code: number, object: unknown): BodyResponse {
  // Kubernetes clients read YAML 1.1, in which an unquoted `yes` is a boolean.
  return body(code, 'application/yaml', Buffer.from(yamlLibrary().stringify(object, { compat: 'yaml-1.1' })));
}

/** Converts an error or a discovery document to YAML if the client prefers that format. */
export function yamlIfWanted({ path, headers }: ApiRequest, response: BodyResponse): BodyResponse {
  const isConvertible = path.startsWith('/api') && response.headers['content-type'] === 'application/json';
  if (!isConvertible || negotiate(headers['accept'])?.format !== 'yaml') return response;
  const made = yamlBody(response.code, JSON.parse(Buffer.from(wholeBody(response.body)).toString()));
  return { ...response, body: made.body, headers: { ...response.headers, ...made.headers } };
}

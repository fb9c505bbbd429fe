import { attempt } from '@kubelab/component-base';

/** A webhook responded with an HTTP error status. `code` is that status, for the metrics. */
export class ResponseError extends Error {
  readonly code: number;

  constructor(code: number, message: string) {
    super(`failed to call webhook: ${message}`);
    this.code = code;
  }
}

const TEXTS: Readonly<Record<number, string>> = {
  400: 'the server rejected our request for an unknown reason',
  401: 'the server has asked for the client to provide credentials',
  404: 'the server could not find the requested resource',
  405: 'the server does not allow this method on the requested resource',
  409: 'the server reported a conflict',
  422: 'the server rejected our request due to an error in our request',
  429: 'the server has received too many requests and has asked us to try again later',
  503: 'the server is currently unable to handle the request',
  504: 'the server was unable to return a response in the time allotted, but may still be processing the request',
};
const TEXT_LENGTH_MAX = 2048;

/**
 * Builds the error that upstream's client would return for a failed response. If the body is a Status, its
 * message is used. Otherwise the message depends on the status code, and includes the body text for some
 * codes.
 */
export function responseError(code: number, contentType: string, body: string): ResponseError {
  const isText = contentType === '' || contentType.startsWith('text/');
  const said = (isText && body.slice(0, TEXT_LENGTH_MAX).trim()) || 'unknown';
  return new ResponseError(code, messageOfStatus(body) ?? messageFor(code, said));
}

function messageFor(code: number, said: string): string {
  const known = TEXTS[code];
  if (known !== undefined) return known;
  if ([403, 406, 415].includes(code)) return said;
  if (code >= 500)
    return `an error on the server (${JSON.stringify(said)}) has prevented the request from succeeding`;
  return `the server responded with the status code ${code} but did not return more information`;
}

function messageOfStatus(body: string): string | undefined {
  if (!body.startsWith('{')) return undefined;
  const { kind, status, message } = attempt(() => JSON.parse(body) as Record<string, unknown>) ?? {};
  return kind === 'Status' && status === 'Failure' && typeof message === 'string' ? message : undefined;
}

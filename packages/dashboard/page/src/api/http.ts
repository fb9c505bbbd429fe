import type { Status } from '@kubelab/api';
import { attempt, errorMessage } from '@kubelab/component-base/errors';
import { type Ask, source } from './source.ts';

/** An error response of the API, with the server's message. */
export class ApiError extends Error {
  readonly code: number;
  readonly status: Status | undefined;
  constructor(code: number, status: Status | undefined, text: string) {
    super(status?.message ?? (text.trim() || `the server returned ${code}`));
    this.name = 'ApiError';
    this.code = code;
    this.status = status;
  }

  static noResponse(): ApiError {
    return new ApiError(0, undefined, 'The dashboard server is not responding.');
  }

  /** Whether the same request may succeed later. */
  get isTemporary(): boolean {
    return this.code === 0 || this.code === 429 || this.code >= 500;
  }
}

const NO_KEY = 401;
const TOKEN_ENDED =
  'The API server rejected this token because it has expired or was revoked. Enter another one in the menu at the top right.';

/** Called when the session has expired, so that the page can ask for a new key. */
let onNoKey = () => {};
export function onSessionExpired(act: () => void): void {
  onNoKey = act;
}

export async function askText(path: string, ask: Ask = {}): Promise<string> {
  const { code, text } = await source.ask(path, ask).catch((error: unknown) => {
    throw ask.signal?.aborted === true ? error : ApiError.noResponse();
  });
  if (code < 300) return text;
  const status = statusOf(text);
  if (code === NO_KEY) {
    // A 401 without a `reason` comes from the dashboard and means that the access key is missing. A 401 from
    // the API server has a `reason`, and concerns the user's token.
    if (status?.reason === undefined) onNoKey();
    else throw new ApiError(NO_KEY, { ...status, message: TOKEN_ENDED }, text);
  }
  throw new ApiError(code, status, text);
}

export async function askJson<T>(path: string, ask?: Ask): Promise<T> {
  return JSON.parse(await askText(path, ask)) as T;
}

/** Requests a path of the Kubernetes API. */
export async function kube<T>(path: string, ask?: Ask): Promise<T> {
  const answer = await askJson<T>(`/k8s${path}`, ask);
  // List items have no kind, so add it: the UI expects every object to have one.
  const {
    kind = '',
    apiVersion,
    items,
  } = (answer ?? {}) as { kind?: string; apiVersion?: string; items?: object[] };
  if (kind.endsWith('List') && Array.isArray(items))
    for (const [index, item] of items.entries())
      items[index] = { kind: kind.slice(0, -'List'.length), apiVersion, ...item };
  return answer;
}

export function mergePatch(path: string, body: unknown): Promise<unknown> {
  return kube(path, { method: 'PATCH', type: 'application/merge-patch+json', body });
}

function statusOf(text: string): Status | undefined {
  const status = attempt(() => JSON.parse(text) as Status | null);
  return typeof status?.message === 'string' ? status : undefined;
}

export function asApiError(error: unknown): ApiError {
  return error instanceof ApiError ? error : new ApiError(0, undefined, errorMessage(error));
}

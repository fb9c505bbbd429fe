import { type Source, source } from './source.ts';

export type { Stream, StreamHandlers } from './source.ts';

export const CONNECTION_LOST = 'The connection to the dashboard was lost.';

/** The streams of the page's source. */
export const channel: Pick<Source, 'open'> = { open: (...words) => source.open(...words) };

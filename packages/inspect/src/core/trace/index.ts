export { buildTrace, type Span, type Trace } from './build.ts';
export { joinTraces, type Step, type TraceData } from './data.ts';
export {
  durationWords,
  extentOf,
  notesWithHint,
  oneLine,
  renderTrace,
  type Row,
  rowsOf,
  summaryOf,
} from './rows.ts';
export type { TraceSubject } from './writes.ts';

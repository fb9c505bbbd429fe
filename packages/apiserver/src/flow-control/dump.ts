/**
 * `/debug/api_priority_and_fairness/…`: human-readable tables of queues and waiting requests, with upstream's
 * columns.
 */
import type { Level, RequestRecord } from './level.ts';

const LEVEL_COLUMNS =
  'PriorityLevelName ActiveQueues IsIdle IsQuiescing WaitingRequests ExecutingRequests ' +
  'DispatchedRequests RejectedRequests TimedoutRequests CancelledRequests';
const QUEUE_COLUMNS =
  'PriorityLevelName Index PendingRequests ExecutingRequests SeatsInUse NextDispatchR InitialSeatsSum MaxSeatsSum TotalWorkSum';
const REQUEST_COLUMNS =
  'PriorityLevelName FlowSchemaName QueueIndex RequestIndexInQueue FlowDistingsher ' +
  'ArriveTime InitialSeats FinalSeats AdditionalLatency StartTime';
const DETAIL_COLUMNS = 'UserName Verb APIPath Namespace Name APIVersion Resource SubResource';

type Row = readonly (string | number | boolean)[];

export function dumpLevels(levels: readonly Level[]): string {
  const rows = levels.map((level): Row => {
    const { dispatched, rejected, timedOut } = level.totals;
    const active = level.queues.filter(({ waiting }) => waiting.length > 0).length;
    const isIdle = level.executing.size + level.waitingCount === 0;
    const now = [level.waitingCount, level.executing.size];
    return [level.name, active, isIdle, false, ...now, dispatched, rejected, timedOut, 0];
  });
  return table(LEVEL_COLUMNS, rows);
}

export function dumpQueues(levels: readonly Level[]): string {
  const seatsOf = (requests: readonly RequestRecord[]) => requests.reduce((sum, { width }) => sum + width, 0);
  const rows = levels.flatMap((level) => {
    const executing = Map.groupBy(level.executing, ({ queueIndex }) => queueIndex);
    return level.queues.map(({ waiting, served }, index): Row => {
      const running = executing.get(index) ?? [];
      const inUse = seatsOf(running);
      const wanted = seatsOf(waiting.map(({ request }) => request));
      return [level.name, index, waiting.length, running.length, inUse, served, wanted, wanted, wanted];
    });
  });
  return table(QUEUE_COLUMNS, rows);
}

/** Formats a table of the waiting and running requests. Running requests have no queue position. */
export function dumpRequests(levels: readonly Level[], hasDetails: boolean): string {
  const rows = levels.flatMap((level) => {
    const rowOf = (request: RequestRecord, place: number): Row => [
      level.name,
      request.schema,
      request.queueIndex,
      place,
      request.flow,
      timeText(request.arrivedMs),
      request.width,
      0,
      '0s',
      timeText(request.startedMs),
      ...(hasDetails ? detailsOf(request) : []),
    ];
    return [
      ...level.queues.flatMap(({ waiting }) => waiting.map(({ request }, place) => rowOf(request, place))),
      ...[...level.executing].map((request) => rowOf(request, -1)),
    ];
  });
  return table(hasDetails ? `${REQUEST_COLUMNS} ${DETAIL_COLUMNS}` : REQUEST_COLUMNS, rows);
}

function detailsOf({ user, info }: RequestRecord): string[] {
  const version = info.group === '' ? info.version : `${info.group}/${info.version}`;
  const { verb, path, namespace, name, resource, subresource } = info;
  return [user, verb, path, namespace, name, version, resource, subresource];
}

function timeText(ms: number | undefined): string {
  return ms === undefined ? '0001-01-01T00:00:00Z' : new Date(ms).toISOString();
}

/** Formats an aligned table. Columns are also separated by commas, so that programs can parse it. */
function table(header: string, rows: readonly Row[]): string {
  const columns = header.split(' ');
  const cells = [columns, ...rows].map((row) =>
    row.map((cell, index) => (index < row.length - 1 ? `${cell},` : String(cell))),
  );
  const widths = columns.map((_, index) =>
    cells.reduce((widest, row) => Math.max(widest, (row[index] ?? '').length + 1), 8),
  );
  const lineOf = (row: readonly string[]) =>
    row.map((cell, index) => (index < row.length - 1 ? cell.padEnd(widths[index] ?? 0) : cell)).join('');
  return `${cells.map(lineOf).join('\n')}\n`;
}

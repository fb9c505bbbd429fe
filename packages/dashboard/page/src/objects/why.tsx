import { errorMessage } from '@kubelab/component-base/errors';
import { useEffect, useState } from 'preact/hooks';
import {
  askPlacement,
  type PlacementRow,
  type PlacementTable,
  type QuestionBoard,
  QUESTIONS_PATH,
  rulesOf,
} from '@kubelab/inspect/placement';
import { ApiError, kube, mergePatch } from '../api/http.ts';
import { source } from '../api/source.ts';
import type { AnyObject } from './kinds.ts';

/** Renders the scheduler's placement table for a pod: each node's scores, or the filter that rejected the node. */
export function Why({ pod }: { pod: AnyObject }) {
  const { namespace = '', name } = pod.metadata;
  const nodeName = typeof pod.spec?.nodeName === 'string' ? pod.spec.nodeName : '';
  const [table, setTable] = useState<PlacementTable | undefined>();
  const [note, setNote] = useState("Loading the scheduler's scores …");
  useEffect(() => {
    const id = [...crypto.getRandomValues(new Uint8Array(6))]
      .map((byte) => byte.toString(16).padStart(2, '0'))
      .join('');
    const key = `${namespace}/${name}`;
    const recorded = source.replay?.recording.placements;
    if (recorded !== undefined) {
      setTable(recorded.find((each) => each.pod === key));
      setNote('The recording has no scheduler scores for this pod.');
      return;
    }
    askPlacement(board, key, id).then(
      (found) => {
        setTable(found);
        setNote(
          found === undefined
            ? 'The scheduler has no scores for this pod. It keeps its last 1,000 decisions, and loses them when it restarts.'
            : '',
        );
      },
      (error: unknown) => setNote(errorMessage(error)),
    );
  }, [namespace, name, nodeName]);
  if (table === undefined) return <p class="notice">{note}</p>;
  const rules = rulesOf(table.nodes);
  const most = Math.max(1, ...table.nodes.map(({ total }) => total ?? 0));
  return (
    <div class="why">
      <p class="why-head">
        {table.node === undefined
          ? 'The pod is waiting for a node.'
          : `The pod was scheduled to ${table.node}, which had the highest score.`}
      </p>
      {table.advice.map((sentence) => (
        <p key={sentence} class="notice">
          {sentence}
        </p>
      ))}
      <div class="table-box card">
        <table>
          <thead>
            <tr>
              <th>Node</th>
              <th>Score</th>
              {rules.map((rule) => (
                <th key={rule}>{rule}</th>
              ))}
              <th>Rejected by</th>
            </tr>
          </thead>
          <tbody>
            {table.nodes.map((row) => (
              <WhyRow key={row.name} row={row} rules={rules} most={most} isChosen={row.name === table.node} />
            ))}
          </tbody>
        </table>
      </div>
    </div>
  );
}

interface RowProps {
  readonly row: PlacementRow;
  readonly rules: readonly string[];
  readonly most: number;
  readonly isChosen: boolean;
}

function WhyRow({ row: { name, total, scores, refusedBy }, rules, most, isChosen }: RowProps) {
  return (
    <tr class={isChosen ? 'is-chosen' : ''}>
      <td>
        <b>{name}</b>
      </td>
      <td>
        {total !== undefined && (
          <span class="points" style={{ '--share': String(total / most) }}>
            {Math.round(total)}
          </span>
        )}
        {total === undefined && refusedBy.length === 0 && 'fits'}
      </td>
      {rules.map((rule) => (
        <td key={rule}>{scores?.[rule] === undefined ? '' : Math.round(scores[rule])}</td>
      ))}
      <td class="refusals">
        {refusedBy.map(({ rule, reasons }) => (
          <p key={rule}>
            <b>{rule}</b> {reasons.join(', ')}
          </p>
        ))}
      </td>
    </tr>
  );
}

const COLLECTION = `/api/v1/namespaces/${QUESTIONS_PATH.namespace}/configmaps`;
const PATH = `${COLLECTION}/${QUESTIONS_PATH.name}`;

const board: QuestionBoard = {
  async read() {
    return (await kube<{ data?: Record<string, string> }>(PATH)).data;
  },
  async patch(data) {
    try {
      await mergePatch(PATH, { data });
      return true;
    } catch (error) {
      if (error instanceof ApiError && error.code === 404) return false;
      throw error;
    }
  },
  async create(data) {
    await kube(COLLECTION, {
      method: 'POST',
      body: { apiVersion: 'v1', kind: 'ConfigMap', metadata: QUESTIONS_PATH, data },
    });
  },
  sleep: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
};

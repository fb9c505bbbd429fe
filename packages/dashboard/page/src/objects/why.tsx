import { errorMessage } from '@kubelab/component-base/errors';
import { useEffect, useState } from 'preact/hooks';
import {
  askPlacement,
  type PlacementRow,
  type PlacementTable,
  type QuestionBoard,
  QUESTIONS,
  rulesOf,
} from '@kubelab/inspect/placement';
import { fieldOf } from '@kubelab/inspect/recording';
import { ApiError, kube, mergePatch } from '../api/http.ts';
import { poll } from '../api/poll.ts';
import { source } from '../api/source.ts';
import { useCan } from '../api/use-can.ts';
import type { AnyObject } from './kinds.ts';

const RETRY_MS = 2000;
const NO_SCORES =
  'The scheduler has no scores for this pod. It keeps its last 1,000 decisions, and loses them when it restarts.';
const NOT_RECORDED = 'The recording has no scheduler scores for this pod.';
const FORBIDDEN =
  "You may not see the scheduler's scores. That needs the permission to get and patch the ConfigMap kube-scheduler in kube-system.";

/**
 * Renders the scheduler's placement table for a pod: each node's scores, or the filter that rejected the
 * node.
 */
export function Why({ pod }: { pod: AnyObject }) {
  const { namespace = '', name } = pod.metadata;
  const nodeName = fieldOf(pod.spec, 'nodeName');
  const mayAsk = useCan({ verb: 'patch', resource: 'configmaps', ...QUESTIONS });
  const [answer, setAnswer] = useState<PlacementTable | string>("Loading the scheduler's scores …");
  useEffect(() => {
    if (mayAsk !== true) return undefined;
    return poll(async (signal) => {
      const id = [...crypto.getRandomValues(new Uint8Array(6))]
        .map((byte) => byte.toString(16).padStart(2, '0'))
        .join('');
      try {
        const found = await askPlacement(board, `${namespace}/${name}`, id);
        if (!signal.aborted) setAnswer(found ?? NO_SCORES);
        return undefined;
      } catch (error) {
        if (!signal.aborted) setAnswer(`The scores could not be read: ${errorMessage(error)}`);
        return error instanceof ApiError && error.isTemporary ? RETRY_MS : undefined;
      }
    });
  }, [nodeName, mayAsk]);

  const recorded = source.replay?.recording.placements;
  const table =
    recorded !== undefined
      ? (recorded.find((each) => each.pod === `${namespace}/${name}`) ?? NOT_RECORDED)
      : mayAsk === false
        ? FORBIDDEN
        : answer;
  if (typeof table === 'string') return <p class="notice">{table}</p>;

  const fitCount = table.nodes.filter(({ refusedBy }) => refusedBy.length === 0).length;
  const rules = rulesOf(table.nodes);
  const most = Math.max(1, ...table.nodes.map(({ total }) => total ?? 0));
  return (
    <div class="why">
      <p class="why-head">
        {table.node === undefined
          ? 'The pod is waiting for a node.'
          : `The pod was scheduled to ${table.node}, which ${fitCount === 1 ? 'was the only node that fit' : 'had the highest score'}.`}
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
              <WhyRow
                key={row.name}
                row={fitCount === 1 ? { ...row, total: undefined } : row}
                rules={rules}
                most={most}
                isChosen={row.name === table.node}
              />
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

const COLLECTION = `/api/v1/namespaces/${QUESTIONS.namespace}/configmaps`;
const PATH = `${COLLECTION}/${QUESTIONS.name}`;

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
      body: { apiVersion: 'v1', kind: 'ConfigMap', metadata: QUESTIONS, data },
    });
  },
  sleep: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
};

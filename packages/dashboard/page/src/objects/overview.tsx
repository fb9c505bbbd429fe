import { plainText } from '@kubelab/inspect/plain-text';
import { fieldOf, isFields } from '@kubelab/inspect/recording';
import { Command } from '../shell/command.tsx';
import { link } from '../shell/route.ts';
import { Events } from './events.tsx';
import { type AnyObject, kindParts } from './kinds.ts';
import { Owners } from './owners.tsx';
import { kubectl, type Target } from './target.ts';

interface Props {
  readonly target: Target;
  readonly object: AnyObject;
  readonly isLive: boolean;
}

export function Overview({ target, object, isLive }: Props) {
  const { kind, namespace } = target;
  const labels = Object.entries(object.metadata.labels ?? {}).map(([key, value]) => `${key}=${value}`);
  return (
    <div class="overview">
      <Owners kind={kind} object={object} />
      <Conditions list={fieldOf(object.status, 'conditions')} />
      <Events object={object} />
      <section class="card block">
        <h2>Metadata</h2>
        <dl class="facts">
          <dt>Created</dt>
          <dd>{object.metadata.creationTimestamp ?? ''}</dd>
          {labels.length > 0 && <dt>Labels</dt>}
          {labels.length > 0 && (
            <dd>
              {labels.map((label) => (
                <a key={label} class="tag" href={link(kindParts(kind), { namespace, labels: label })}>
                  {plainText(label, 120)}
                </a>
              ))}
            </dd>
          )}
        </dl>
      </section>
      {isLive && <Command text={kubectl(target, 'describe')} />}
    </div>
  );
}

function Conditions({ list }: { readonly list: unknown }) {
  const conditions = Array.isArray(list) ? list.filter(isFields) : [];
  if (conditions.length === 0) return null;
  return (
    <section class="card block">
      <h2>Conditions</h2>
      <ul class="conditions">
        {conditions.map(({ type, status, reason, message }, index) => (
          <li key={index}>
            <b>{textOf(type)}</b>{' '}
            <span class="label state" data-status={textOf(status).toLowerCase()}>
              {textOf(status)}
            </span>
            <p>{[reason, message].map(textOf).filter(Boolean).join(': ')}</p>
          </li>
        ))}
      </ul>
    </section>
  );
}

function textOf(value: unknown): string {
  const given = value ?? '';
  return plainText(typeof given === 'string' ? given : JSON.stringify(given), 600);
}

import { attempt } from '@kubelab/component-base/errors';
import { session } from '../api/session.ts';
import { useCan } from '../api/use-can.ts';
import { useObjectsAt } from '../api/use-objects.ts';

const KEY = 'kubelab-namespace';
/** Accessing sessionStorage may throw if the page was opened from a file or in a sandbox. */
const storage = attempt(() => sessionStorage);

/** Returns the namespace that the user last chose in this browser tab. It is empty for all namespaces. */
export function lastNamespace(): string {
  return storage?.getItem(`${KEY} ${session.value.user}`) ?? '';
}

export function rememberNamespace(namespace: string): void {
  storage?.setItem(`${KEY} ${session.value.user}`, namespace);
}

/** Returns the namespace to use where a single one is needed, and the user has chosen none. */
export function ownNamespace(): string {
  return session.value.namespace ?? 'default';
}

interface Props {
  readonly value: string;
  readonly hasAll?: boolean;
  readonly onChange: (namespace: string) => void;
}

export function NamespaceSelect({ value, hasAll = false, onChange }: Props) {
  const mayList = useCan({ verb: 'list', resource: 'namespaces' });
  const { items, isLoaded, error } = useObjectsAt(mayList ? '/api/v1/namespaces' : undefined, undefined);
  const shared = {
    class: 'field',
    'aria-label': 'Namespace',
    onChange: (event: Event) => onChange((event.target as HTMLInputElement).value.trim()),
  };

  // Without the list, the user can still enter a name. The field is uncontrolled, so that it keeps what is
  // typed.
  if (mayList === false || (!isLoaded && error !== undefined))
    return <input key={value} {...shared} type="search" placeholder="Namespace" defaultValue={value} />;

  const names = new Set([...items.map(({ metadata }) => metadata.name), value].filter(Boolean).sort());
  return (
    <select {...shared} value={value}>
      {hasAll && <option value="">All namespaces</option>}
      {[...names].map((name) => (
        <option key={name} value={name} selected={name === value}>
          {name}
        </option>
      ))}
    </select>
  );
}

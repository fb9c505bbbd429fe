import { harmless } from '@kubelab/component-base/errors';
import { commandFor, type CommandTarget } from '@kubelab/ui-common/commands';
import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { Session } from '../../../src/core/session.ts';
import { ApiError, asApiError, askJson, onSessionExpired } from '../api/http.ts';
import { followLab } from '../api/lab.ts';
import { session } from '../api/session.ts';
import { useStore } from '../api/store.ts';
import { BoardPage } from '../board/board-page.tsx';
import { StorePage } from '../store-page/store-page.tsx';
import { Boundary } from './boundary.tsx';
import { Button } from './button.tsx';
import { Confirmation } from './dialog.tsx';
import { Notices } from './notices.tsx';
import { onDemand } from './on-demand.tsx';
import { link, route } from './route.ts';
import { toggleTheme } from './theme.ts';
import icon from '../icon.svg';

const WithObjects = onDemand('This view', () => import('../objects/objects-page.tsx'));

const TABS = [
  ['board', 'Board'],
  ['objects', 'Objects'],
  ['store', 'etcd'],
] as const;

/** Ensures that the page has only one loop that polls the lab, however often the app renders. */
let isFollowing = false;
const RETRY_MS = 1500;

/**
 * What differs between a live lab and a recording. Each entry point passes its own, so neither contains the
 * other's.
 */
interface Parts {
  readonly tabs?: readonly (readonly [id: string, title: string])[];
  /** The view for routes that are not shared. Defaults to the board. */
  readonly otherView?: ComponentChildren;
  readonly corner: ComponentChildren;
  readonly side?: ComponentChildren;
  readonly notice?: ComponentChildren;
  readonly timeBar: ComponentChildren;
}

export function App(parts: Parts) {
  const [isSignedIn, setSignedIn] = useState(false);
  const [problem, setProblem] = useState<ApiError | undefined>();
  useEffect(() => {
    onSessionExpired(() => setProblem(new ApiError(401, undefined, '')));
    const enter = () =>
      askJson<Session>('/session').then(
        (found) => {
          session.set({ ...session.value, ...found });
          setSignedIn(true);
          setProblem(undefined);
          document.title = `${found.lab} · kubelab`;
          if (!isFollowing) void followLab();
          isFollowing = true;
        },
        (error: unknown) => {
          setProblem(asApiError(error));
          if (!(error instanceof ApiError) || error.code !== 401) setTimeout(() => void enter(), RETRY_MS);
        },
      );
    void enter();
  }, []);
  if (problem !== undefined) return <Gate problem={problem} />;
  return isSignedIn ? <Shell {...parts} /> : null;
}

function Shell({ tabs = [], otherView, corner, side, notice, timeBar }: Parts) {
  const here = useStore(route).parts[0] ?? 'board';
  return (
    <div class="shell">
      <header class="top">
        <a class="brand" href="#/board">
          <img src={icon} alt="" />
          <span>
            kubelab <span class="lab">{session.value.lab}</span>
          </span>
        </a>
        <nav class="tabs" aria-label="Main navigation">
          {[...TABS, ...tabs].map(([id, title]) => (
            <a key={id} href={link([id])} aria-current={here === id ? 'page' : undefined}>
              {title}
            </a>
          ))}
        </nav>
        <div class="rest">
          <Button class="is-quiet" onClick={toggleTheme} aria-label="Switch between dark and light theme">
            ◐
          </Button>
          {corner}
        </div>
      </header>
      <Boundary>{!session.value.hasToken && side}</Boundary>
      <main class="main">
        {notice}
        <Boundary key={here}>
          {here === 'objects' ? (
            <WithObjects>{({ ObjectsPage }) => <ObjectsPage />}</WithObjects>
          ) : here === 'store' ? (
            <StorePage />
          ) : otherView !== undefined && here !== 'board' ? (
            otherView
          ) : (
            <BoardPage />
          )}
        </Boundary>
      </main>
      <Boundary>{here !== 'store' && timeBar}</Boundary>
      <Notices />
      <Confirmation />
    </div>
  );
}

/** Renders a full-page error if the browser has no access key or the lab is not responding. */
function Gate({ problem }: { problem: ApiError }) {
  const needsKey = problem.code === 401;
  const [target, setTarget] = useState<CommandTarget>(session.value);
  useEffect(() => {
    if (needsKey)
      askJson<CommandTarget>('/target').then(setTarget, harmless('the command is then for the default lab'));
  }, [needsKey]);
  return (
    <div class="gate">
      <h1>{needsKey ? 'This browser has no access key for the lab.' : 'The lab is not responding.'}</h1>
      {needsKey ? (
        <>
          <p>This command prints a new address with an access key:</p>
          <pre>{commandFor(target, 'kubelab open')}</pre>
        </>
      ) : (
        <p>It may be stopped or still starting. The page reconnects when it is back.</p>
      )}
    </div>
  );
}

import { errorMessage } from '@kubelab/component-base/errors';
import { useState } from 'preact/hooks';
import { askJson } from '../api/http.ts';
import { session } from '../api/session.ts';
import { Command } from './command.tsx';
import { Dialog } from './dialog.tsx';
import { Menu } from './menu.tsx';
import { notifyOnError } from './notices.tsx';

/** A menu that shows the current user and allows switching users. */
export function Identity() {
  const { hasToken, user = 'Token user' } = session.value;
  const [isAsking, setAsking] = useState(false);
  return (
    <>
      <Menu
        label="Current user"
        items={[
          { label: 'Use a token …', act: () => setAsking(true) },
          {
            label: 'Switch back to administrator',
            isHidden: !hasToken,
            act: () => notifyOnError(() => signIn('')),
          },
        ]}
      >
        <span class="user-name">
          {hasToken ? user.replace(/^system:serviceaccount:/, '') : 'Administrator'}
        </span>
      </Menu>
      {isAsking && <TokenDialog onCancel={() => setAsking(false)} />}
    </>
  );
}

function TokenDialog({ onCancel }: { onCancel: () => void }) {
  const [token, setToken] = useState('');
  const [problem, setProblem] = useState('');
  const submit = () => void signIn(token).catch((error: unknown) => setProblem(errorMessage(error)));
  return (
    <Dialog title="Use a token" action="Sign in" onSubmit={submit} onCancel={onCancel}>
      <input
        class="field"
        aria-label="Token"
        autocomplete="off"
        spellcheck={false}
        required
        pattern=".*\S.*"
        value={token}
        onInput={(event) => setToken(event.currentTarget.value)}
      />
      <p>Enter the token of a user or ServiceAccount. This command creates one for a ServiceAccount:</p>
      <Command text="kubectl create token default" />
      {problem !== '' && (
        <p class="notice is-bad" role="alert">
          {problem}
        </p>
      )}
    </Dialog>
  );
}

async function signIn(token: string): Promise<void> {
  await askJson('/session', { method: 'POST', body: { token } });
  location.reload();
}

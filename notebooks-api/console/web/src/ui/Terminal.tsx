import { queryOptions, useQuery } from '@tanstack/react-query'

import { type Argument, commandLine } from '../format/command'
import { CopyButton } from './CopyButton'

// hasIssuer queries whether the server has an OpenID Connect issuer. Without an issuer, "muster login" needs a token.
const hasIssuer = queryOptions({
  queryKey: ['has-issuer'],
  queryFn: async ({ signal }) => {
    const response = await fetch('/.well-known/oauth-protected-resource', { signal })
    return response.ok && 'authorization_servers' in ((await response.json()) as object)
  },
  staleTime: Infinity,
})

interface Props {
  command: string
  args?: Argument[]
  children?: string
}

// Terminal shows the equivalent command line, and the command that signs the CLI in to this server. The command is a
// constant; all values go into args.
export function Terminal({ command, args = [], children = 'In a terminal' }: Props) {
  const usesBrowser = useQuery(hasIssuer).data
  const login = `muster login ${location.origin}${usesBrowser ? '' : ' --token-stdin'}`
  return (
    <>
      <Line label={children} line={commandLine(command, args)} />
      <div className="term-login">
        <span>To sign the CLI in first</span>
        <code tabIndex={0}>{login}</code>
        <CopyButton text={login} name="the login command" />
        {!usesBrowser && <span>Then paste your token, and press Enter and Ctrl+D.</span>}
      </div>
    </>
  )
}

// KubeconfigTerminal shows a command that needs a kubeconfig. The flag --context overrides a saved login.
export function KubeconfigTerminal({ command, args, children }: Required<Props>) {
  return <Line label={children} line={commandLine(`${command} --context "$(kubectl config current-context)"`, args)} />
}

function Line({ label, line }: { label: string; line: string }) {
  return (
    <div className="term">
      <span>{label}</span>
      <code tabIndex={0}>{line}</code>
      <CopyButton text={line} />
    </div>
  )
}

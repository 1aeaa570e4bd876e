import { useQuery } from '@tanstack/react-query'
import { useSearchParams } from 'react-router'

import { visibleNamespaces } from '../api/permissions'
import { me } from '../api/queries'
import { count, list } from '../format/text'
import { useNamespace } from '../ui/Namespace'
import { Failed, Loading } from '../ui/states'
import { Terminal } from '../ui/Terminal'
import { NewRule, RuleList } from './Rules'
import { type Rule, rulesIn } from './queries'
import { summarize } from './status'

// AlertsPage lists the rules of the namespace in the URL, or else of all namespaces that the user can see.
export default function AlertsPage() {
  const [parameters, setParameters] = useSearchParams()
  const chosen = parameters.get('namespace') ?? ''
  const namespace = useNamespace()
  const everywhere = useQuery(me).data?.everywhere
  const visible = [...new Set([...(useQuery(visibleNamespaces).data ?? []), namespace])].filter(Boolean)
  const shown = chosen ? [chosen] : visible
  const query = useQuery({ ...rulesIn(shown), enabled: namespace !== '' })
  const { rules = [], forbidden = [] } = query.data ?? {}
  return (
    <>
      <title>Alerts · Muster</title>
      <h1 className="headline">{query.data && forbidden.length < shown.length ? headline(rules, chosen) : 'Alerts'}</h1>
      <p className="subhead">A rule notifies people when a metric of a workload crosses a threshold, or when an event such as a job failure occurs.</p>
      <section className="near">
        <div className="bar">
          <select aria-label="Namespace" value={chosen} onChange={({ target: { value } }) => setParameters(value ? { namespace: value } : {}, { replace: true })}>
            <option value="">All namespaces</option>
            {visible.map((name) => <option key={name}>{name}</option>)}
          </select>
          <NewRule key={namespace} namespace={namespace} rules={rules} />
        </div>
        <Failed of={query} />
        {query.isPending && <Loading label="alert rules" />}
        <RuleList rules={rules} showNamespace={shown.length > 1} />
        {forbidden.length > 0 && <p className="q none">You do not have permission to list the alert rules of {forbidden.length > 5 ? count(forbidden.length, 'namespace') : list(forbidden)}.</p>}
      </section>
      {namespace && <Terminal command="muster alert list" args={[everywhere && !chosen ? ['--all-namespaces'] : ['-n', namespace]]} />}
    </>
  )
}

function headline(rules: Rule[], namespace: string): string {
  if (rules.length > 0) return summarize(rules)
  return namespace ? 'This namespace has no alert rules.' : 'Your namespaces have no alert rules.'
}

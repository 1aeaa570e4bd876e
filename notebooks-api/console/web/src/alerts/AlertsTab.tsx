import { useQuery } from '@tanstack/react-query'
import { Link } from 'react-router'

import { count } from '../format/text'
import { Failed, Loading } from '../ui/states'
import type { TabProps } from '../workload/workload'
import { NewRule, RuleList } from './Rules'
import { kindNamed } from './menu'
import { rulesFor } from './queries'
import { summarize } from './status'

export default function AlertsTab({ workload: { kind: apiKind, namespace, name } }: TabProps) {
  const kind = kindNamed(apiKind)?.name ?? apiKind
  const query = useQuery(rulesFor(namespace, `${kind}/${name}`))
  const rules = query.data
  if (!rules) return query.error ? <Failed of={query} /> : <Loading label="alert rules" />
  return (
    <section>
      <Failed of={query} />
      <h2>{rules.length === 0 ? `No alert rule watches ${name}.` : `${count(rules.length, 'rule watches', 'rules watch')} ${name}. ${summarize(rules)}`}</h2>
      {rules.some(({ target }) => !target?.name) && <p>The state and the value of a rule cover all workloads that the rule watches.</p>}
      <div className="bar remark">
        <NewRule namespace={namespace} target={{ kind, name }} rules={rules} />
        <Link className="link" to={`/alerts?namespace=${namespace}`}>All rules in {namespace}</Link>
      </div>
      <RuleList rules={rules} />
    </section>
  )
}

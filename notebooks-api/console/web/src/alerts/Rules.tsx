import { useState } from 'react'

import { usePermissions } from '../api/permissions'
import { RuleForm } from './RuleForm'
import { type DialogName, RuleItem } from './RuleItem'
import { DeleteDialog, SilenceDialog } from './dialogs'
import type { Rule, Target } from './queries'
import { byUrgency, channelsOf } from './status'
import './alerts.css'

// RuleList lists rules, most urgent first. It holds the dialogs, so that they stay open when a rule moves or disappears.
export function RuleList({ rules, showNamespace = false }: { rules: Rule[]; showNamespace?: boolean }) {
  const [dialog, setDialog] = useState<{ name: DialogName; rule: Rule }>()
  const close = () => setDialog(undefined)
  return (
    <>
      {rules.length > 0 && (
        <ul className="alert-rules" aria-label="Alert rules">
          {rules.toSorted(byUrgency).map((rule) => <RuleItem key={`${rule.id} ${rule.created}`} rule={rule} showNamespace={showNamespace} onDialog={(name) => setDialog({ name, rule })} />)}
        </ul>
      )}
      {dialog?.name === 'edit' && <RuleForm namespace={dialog.rule.namespace} rule={dialog.rule} knownChannels={channelsOf(rules, dialog.rule.namespace)} onClose={close} />}
      {dialog?.name === 'silence' && <SilenceDialog rule={dialog.rule} onClose={close} />}
      {dialog?.name === 'delete' && <DeleteDialog rule={dialog.rule} onClose={close} />}
    </>
  )
}

// NewRule is the button that creates a rule, if the user may create one.
export function NewRule({ namespace, target = {}, rules }: { namespace: string; target?: Target; rules: Rule[] }) {
  const [open, setOpen] = useState(false)
  const [created, setCreated] = useState('')
  const { may } = usePermissions(namespace)
  if (!may('create', 'AlertRule')) return null
  const start = () => {
    setCreated('')
    setOpen(true)
  }
  return (
    <>
      <button className="btn go" onClick={start}>New rule</button>
      <span className="q" role="status">{rules.some(({ name }) => name === created) && `Rule ${created} was created.`}</span>
      {open && <RuleForm namespace={namespace} target={target} knownChannels={channelsOf(rules, namespace)} onCreated={setCreated} onClose={() => setOpen(false)} />}
    </>
  )
}

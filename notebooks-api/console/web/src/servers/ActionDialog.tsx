import type { ReactNode } from 'react'

import { ActionError } from '../ui/Field'
import { FormDialog } from '../ui/FormDialog'
import { type Collection, useChange } from './server'

// Action is a request that needs a confirmation. It captures the state that the user saw when they chose the action.
export interface Action {
  label: string
  question: string
  consequence: string
  danger?: boolean
  run: () => Promise<unknown>
}

interface Props {
  collection: Collection
  action: Action
  onClose: () => void
  children?: ReactNode
}

// ActionDialog asks for confirmation, runs an action, and stays open to show why the action has failed.
export function ActionDialog({ collection, action: { label, question, consequence, danger = false, run }, onClose, children }: Props) {
  const request = useChange(collection, run)
  return (
    <FormDialog title={question} action={label} danger={danger} onSubmit={() => request.mutateAsync()} onClose={onClose}>
      <p>{consequence}</p>
      {children}
      {request.error && <p><ActionError error={request.error} /></p>}
    </FormDialog>
  )
}

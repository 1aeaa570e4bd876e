import type { Action } from './ActionDialog'

// OnAction asks the user to confirm an action. It is undefined if the user may not act.
export type OnAction = ((action: Action) => void) | undefined

// ActionButton offers an action. target distinguishes buttons with the same label for screen reader users.
export function ActionButton({ action, onAction, target }: { action: Action; onAction: OnAction; target?: string }) {
  if (!onAction) return null
  return (
    <button className={action.danger ? 'btn danger' : 'btn'} aria-label={target && `${action.label}: ${target}`} onClick={() => onAction(action)}>
      {action.label}
    </button>
  )
}

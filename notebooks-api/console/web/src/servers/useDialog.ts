import { type ReactNode, useState } from 'react'

export type ShowDialog = (render: (close: () => void) => ReactNode) => void

// useDialog returns the open dialog, and a function that opens a dialog. A dialog is rendered once, so it keeps the data
// that the user saw while the page behind it changes.
export function useDialog(): [ReactNode, ShowDialog] {
  const [dialog, setDialog] = useState<ReactNode>()
  return [dialog, (render) => setDialog(render(() => setDialog(undefined)))]
}

import { useMutation, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'

import { type Notebook, api } from '../api/client'
import { usePermissions } from '../api/permissions'
import { ConfirmButton } from '../ui/ConfirmButton'
import { ActionError } from '../ui/Field'

export const servers = { jupyterlab: 'JupyterLab', 'code-server': 'VS Code', rstudio: 'RStudio' } as const

type Verb = 'start' | 'stop' | 'delete'

function useChange({ id }: Notebook, onDeleted?: () => void) {
  const client = useQueryClient()
  return useMutation({
    mutationFn: async ({ verb, home }: { verb: Verb; home?: boolean }) => {
      if (verb === 'delete') await api.DELETE('/v1/notebooks/{id}', { params: { path: { id }, query: { home: home ?? false } } })
      else await api.POST(`/v1/notebooks/{id}:${verb}`, { params: { path: { id } } })
    },
    onSuccess: (_, { verb }) => verb === 'delete' && onDeleted?.(),
    onSettled: () => client.invalidateQueries({ queryKey: ['notebooks'] }),
  })
}

// Actions offers the actions on a notebook that the user may use.
export function Actions({ notebook, onDeleted }: { notebook: Notebook; onDeleted?: () => void }) {
  const { name, state, server, url, home } = notebook
  const [deleteHome, setDeleteHome] = useState(false)
  const mutation = useChange(notebook, onDeleted)
  const { may, portForward } = usePermissions(notebook.namespace)
  const mayChange = may('change', 'Notebook')
  const nameLabel = <span className="m">{name}</span>
  const stopped = ['Stopped', 'Failed', 'Stopping'].includes(state)
  return (
    <>
      <ActionError error={mutation.error} />
      {portForward && state === 'Running' && <a className="btn" href={url} target="_blank" rel="noreferrer" aria-label={`Open ${server ? servers[server] : ''} for ${name}`}>Open {server && servers[server]}</a>}
      {mayChange && stopped && <button className="btn" aria-label={`Start ${name}`} disabled={mutation.isPending || state === 'Stopping'} onClick={() => mutation.mutate({ verb: 'start' })}>Start</button>}
      {mayChange && !stopped && (
        <ConfirmButton
          label="Stop" name={name} question={<>Stop {nameLabel}?</>} disabled={mutation.isPending} onConfirm={() => mutation.mutate({ verb: 'stop' })}
          consequence={home ? 'Data in kernel memory will be lost. Files in the home directory are kept.' : 'Data in kernel memory and all files will be lost, because this notebook has no persistent home directory.'}
        />
      )}
      {may('delete', 'Notebook') && stopped && (
        <ConfirmButton
          label="Delete" name={name} question={<>Delete {nameLabel}?</>} disabled={mutation.isPending} onConfirm={() => mutation.mutate({ verb: 'delete', home: deleteHome })}
          consequence={home ? 'Unless you also delete the home directory, it is kept for the next notebook with this name.' : 'This notebook has no persistent home directory.'}
        >
          {home && <p><label><input type="checkbox" checked={deleteHome} onChange={(event) => setDeleteHome(event.target.checked)} /> Delete the home volume <span className="m">{home}</span> and all its files, if Muster created it for this notebook</label></p>}
        </ConfirmButton>
      )}
    </>
  )
}

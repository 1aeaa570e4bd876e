import { useQuery } from '@tanstack/react-query'
import { useSearchParams } from 'react-router'

import type { Notebook } from '../api/client'
import { usePermissions } from '../api/permissions'
import { me } from '../api/queries'
import { NamespaceSelect, useNamespace } from '../ui/Namespace'
import { Segments } from '../ui/Segments'
import { Failed, Loading } from '../ui/states'
import { Terminal } from '../ui/Terminal'
import { count } from '../format/text'
import { formatTime, useNow } from '../format/time'
import { Kernels } from './Kernels'
import { NotebookRow } from './NotebookRow'
import { Start } from './Start'
import { grouped, isIdle } from './groups'
import { notebooksIn } from './queries'

type OwnerFilter = 'mine' | 'all'

// NotebooksPage lists the user's notebooks and has a form to start a notebook. The namespace is stored in the URL.
export default function NotebooksPage() {
  const caller = useQuery(me)
  const [query, set] = useSearchParams()
  const namespace = useNamespace()
  const permissions = usePermissions(namespace)
  const mayCreate = permissions.may('create', 'Notebook')
  // A user who cannot create notebooks has none of their own.
  const owner: OwnerFilter = query.get('whose') === 'all' || !mayCreate ? 'all' : 'mine'
  const change = (name: string, value: string) => set((old) => (old.set(name, value), old), { replace: true })
  const notebooks = useQuery({ ...notebooksIn(namespace), enabled: permissions.loaded })
  const now = useNow()
  const all = notebooks.data ?? []
  // Notebooks that were not created through the API have no user, so they are shown to all users.
  const mine = all.filter(({ user }) => !user || user === caller.data?.name)
  const shown = owner === 'mine' ? mine : all
  return (
    <>
      <title>Notebooks · Muster</title>
      <h1 className="headline">{notebooks.data ? summary(shown, owner, now) : 'Notebooks'}</h1>
      <p className="subhead">Idle notebooks stop automatically, and their home directories are kept. A running cell counts as activity; an open tab does not.</p>
      <Failed of={notebooks} />
      <div className={mayCreate ? 'two broad' : ''}>
        <section className="near">
          <div className="bar">
            <NamespaceSelect />
            {mayCreate && all.length > mine.length && <Segments label="Owner" value={owner} options={[{ value: 'mine', label: 'Mine' }, { value: 'all', label: 'All users' }]} onChange={(value) => change('whose', value)} />}
          </div>
          {notebooks.isPending && <Loading label="notebooks" />}
          {notebooks.data && <Table notebooks={shown} now={now} />}
        </section>
        {mayCreate && <Start key={namespace} namespace={namespace} taken={all.map(({ name }) => name)} />}
      </div>
      <Kernels now={now} />
      <Terminal command="muster notebook list" args={[['-n', namespace || 'default']]} />
    </>
  )
}

function summary(notebooks: Notebook[], owner: OwnerFilter, now: Date): string {
  const running = notebooks.filter(({ state }) => state === 'Running')
  const next = running.filter((notebook) => notebook.stopsAt && isIdle(notebook, now)).sort((a, b) => (a.stopsAt ?? '').localeCompare(b.stopsAt ?? ''))[0]
  if (notebooks.length === 0) return owner === 'mine' ? 'You have no notebooks in this namespace.' : 'This namespace has no notebooks.'
  if (running.length === 0) return `None of ${owner === 'mine' ? 'your' : 'the'} notebooks are running.`
  const first = count(running.length, 'notebook is running', 'notebooks are running')
  return next?.stopsAt ? `${first}. ${next.name} is idle and stops at ${formatTime(new Date(next.stopsAt), now)}.` : `${first}.`
}

function Table({ notebooks, now }: { notebooks: Notebook[]; now: Date }) {
  if (notebooks.length === 0) return <p className="q none">A notebook runs JupyterLab, VS Code or RStudio in the cluster, with a persistent home directory.</p>
  return (
    <table className="rows multiline">
      <thead>
        <tr><th><span className="sr">State</span></th><th>Notebook</th><th className="x">Resources</th><th>Status</th><th className="n x">Time</th><th><span className="sr">Actions</span></th></tr>
      </thead>
      {grouped(notebooks, now).map(({ title, mark, notebooks: members }) => (
        <tbody key={title}>
          <tr className="grp"><td colSpan={6}>{title} <span className="q">{members.length}</span></td></tr>
          {members.map((notebook) => <NotebookRow key={notebook.id} notebook={notebook} mark={mark} now={now} />)}
        </tbody>
      ))}
    </table>
  )
}

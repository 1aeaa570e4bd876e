import type { UseQueryResult } from '@tanstack/react-query'
import type { ReactNode } from 'react'
import { Link, useLocation } from 'react-router'

import { count } from '../format/text'
import { formatDuration, useNow } from '../format/time'
import { Cell } from '../ui/Cell'
import { Failed, Loading } from '../ui/states'
import type { Scope } from './scope'
import { type Server, markOf } from './server'
import './servers.css'

interface Props<T> {
  title: string
  noun: string
  query: UseQueryResult<T[]>
  scope: Scope
  // empty explains the kind of workload when the list is empty.
  empty: string
  // columns are hidden on phones.
  columns: Record<string, (server: T) => ReactNode>
  status: (server: T) => string
  // children are the page's actions.
  children: ReactNode
}

// ServerList is the page that lists the services or VMs in a scope. Servers that need attention come first.
export function ServerList<T extends Server>({ title, noun, query, scope, empty, columns, status, children }: Props<T>) {
  const now = useNow()
  // A page that has deleted a server leaves a notice in the history entry.
  const notice = (useLocation().state as { notice?: string } | null)?.notice
  const servers = query.data?.toSorted((a, b) => Number(needsAttention(b)) - Number(needsAttention(a)) || a.name.localeCompare(b.name))
  return (
    <>
      <title>{`${title} · Muster`}</title>
      <h1 className="headline">{servers ? summarize(servers, noun, scope) : title}</h1>
      {notice && <p className="subhead" role="status">{notice}</p>}
      {servers?.length === 0 && <p className="subhead">{empty}</p>}
      <section className="near">
        <div className="bar">
          <select aria-label="Namespace" value={scope.all ? '' : scope.namespace} onChange={(event) => scope.choose(event.target.value)}>
            {scope.offersAll && <option value="">All namespaces</option>}
            {scope.choices.map((name) => <option key={name}>{name}</option>)}
          </select>
          {children}
        </div>
        <Failed of={query} />
        {query.isPending && <Loading label={`${noun}s`} />}
        {servers && servers.length > 0 && (
          <table className="rows multiline">
            <thead>
              <tr>
                <th><span className="sr">State</span></th><th>Name</th>{scope.all && <th className="x">Namespace</th>}<th>Status</th>
                {Object.keys(columns).map((name) => <th key={name} className="x">{name}</th>)}
                <th className="x">Queue</th><th className="n x">Age</th>
              </tr>
            </thead>
            <tbody>
              {servers.map((server) => (
                <tr key={server.id}>
                  <td><Cell mark={markOf(server)} label={needsAttention(server) ? 'Needs attention' : server.state} /></td>
                  <td><Link className="m" to={encodeURIComponent(server.id)}>{server.name}</Link></td>
                  {scope.all && <td className="x q">{server.namespace}</td>}
                  <td className="wide" title={server.message}>{status(server)}</td>
                  {Object.entries(columns).map(([name, cell]) => <td key={name} className="x clipped">{cell(server)}</td>)}
                  <td className="x q">{server.effectiveQueue || 'not charged'}</td>
                  <td className="n x q">{server.created && formatDuration(now.getTime() - new Date(server.created).getTime())}</td>
                </tr>
              ))}
            </tbody>
          </table>
        )}
      </section>
    </>
  )
}

const needsAttention = (server: Server) => markOf(server) === 'error'

function summarize(servers: Server[], noun: string, { all }: Scope): string {
  if (servers.length === 0) return `${all ? 'Your namespaces have' : 'This namespace has'} no ${noun}s.`
  const running = servers.filter((server) => server.state === 'Running' && !('ready' in server && server.ready.startsWith('0/'))).length
  const [first, ...others] = servers.filter(needsAttention)
  const total = count(servers.length, noun)
  const verb = running === 1 || servers.length === 1 ? 'is' : 'are'
  const sentence = `${running === servers.length ? total : `${running} of ${total}`} ${verb} running.`
  if (!first) return sentence
  return `${sentence} ${others.length > 0 ? `${others.length + 1} need` : `${first.name} needs`} attention.`
}

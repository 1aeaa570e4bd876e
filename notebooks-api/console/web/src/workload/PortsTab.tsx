import { useQuery } from '@tanstack/react-query'
import type { ReactNode } from 'react'

import { CopyButton } from '../ui/CopyButton'
import { Failed, Loading } from '../ui/states'
import { Forbidden } from './Forbidden'
import { type Ports, portsQuery } from './queries'
import type { TabProps } from './workload'

export default function PortsTab({ workload }: TabProps) {
  const query = useQuery(portsQuery(workload))
  if (!query.data) return query.error ? <Failed of={query} /> : <Loading label="ports" />
  const { urls, services, containers, forbidden } = query.data
  return (
    <>
      <Failed of={query} />
      <p className="lead">{summarize(query.data)}</p>
      <Forbidden resources={forbidden} />
      <Table title="Hosts" columns={['URL']}>
        {urls.map((url, i) => <tr key={i}><td><Address text={url} href={url} /></td></tr>)}
      </Table>
      <Table title="Services" columns={['Service', 'Type', 'Port', 'Container port', 'Node port', 'In the cluster', 'External']}>
        {services.map((port, i) => <ServiceRow key={i} port={port} />)}
      </Table>
      <Table title="Container ports" columns={['Port', 'Name', 'Container']}>
        {containers.map(({ port, protocol, name, role, container }, i) => (
          <tr key={i}><td>{port}/{protocol}</td><td>{name}</td><td className="wide">{[role, container].filter(Boolean).join(': ') || 'main container'}</td></tr>
        ))}
      </Table>
    </>
  )
}

function summarize({ urls, services, containers }: Ports): string {
  if (urls.length > 0 || services.some(({ external }) => external?.length)) return 'The workload has an address outside the cluster.'
  if (services.some(({ type }) => type === 'LoadBalancer')) return 'The load balancer has no external address yet.'
  if (services.some(({ nodePort }) => nodePort)) return 'The workload has a port on every node of the cluster.'
  if (services.length > 0) return 'The workload has an address only inside the cluster.'
  return containers.length > 0 ? 'The containers declare ports, but no Service exposes them.' : 'The workload declares no ports, and no Service exposes any.'
}

function Table({ title, columns, children }: { title: string; columns: string[]; children: ReactNode[] }) {
  if (children.length === 0) return null
  return (
    <section className="near">
      <div className="head"><h2>{title}</h2></div>
      <table className="stack" aria-label={title}>
        <thead><tr>{columns.map((name) => <th key={name}>{name}</th>)}</tr></thead>
        <tbody>{children}</tbody>
      </table>
    </section>
  )
}

function ServiceRow({ port: { service, type, name = '', port, protocol, targetPort, nodePort, address, external } }: { port: Ports['services'][number] }) {
  const scheme = /^https?\b/.exec(name)?.[0] ?? { 80: 'http', 443: 'https' }[port]
  return (
    <tr>
      <td className="m whole-row">{service}</td>
      <td>{type}</td>
      <td data-label="port">{port}/{protocol} <span className="q">{name}</span></td>
      <td data-label="container port">{targetPort}</td>
      <td data-label="node port">{nodePort}</td>
      <td className="whole-row"><Address text={address} /></td>
      <td className="wide">{external?.map((host) => <Address key={host} text={host} href={scheme && `${scheme}://${host}`} />)}</td>
    </tr>
  )
}

// Address shows a text to copy. The text is a link only if href is an HTTP URL without a wildcard.
function Address({ text, href }: { text: string; href?: string | undefined }) {
  const isLink = href !== undefined && /^https?:\/\/[^*\s]+$/.test(href)
  return (
    <span className="address">
      {isLink ? <a className="m link" href={href} target="_blank" rel="noreferrer">{text}</a> : <span className="m">{text}</span>}
      <CopyButton text={text} name={text} />
    </span>
  )
}

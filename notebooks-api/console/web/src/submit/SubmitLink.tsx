import { useQuery } from '@tanstack/react-query'
import { Link } from 'react-router'

import { me } from '../api/queries'

// SubmitLink links to the submit page, if the user may submit jobs in any namespace.
export function SubmitLink({ to, children }: { to: string; children: string }) {
  const user = useQuery(me).data
  if (!user?.everywhere && !user?.namespaces?.length) return null
  return <div><Link className="btn go tall" to={to}>{children}</Link></div>
}

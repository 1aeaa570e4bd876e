export default function SchedulesPage() {
  return <h1 className="headline">Schedules</h1>
}

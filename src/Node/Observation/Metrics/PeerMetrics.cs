using System.Globalization;
using WebEtcd.Node.Metrics;
using WebEtcd.Peers;
using WebEtcd.Shared.Foundation;

namespace WebEtcd.Node.Observation.Metrics;

/// <summary>Metrics of the network between members.</summary>
internal static class PeerMetrics
{
    public static IEnumerable<MetricFamily> Families(ulong ownMemberId, PeerMeters meters, IPeerTransport transport)
    {
        string ownId = Hex(ownMemberId);
        yield return MetricFamily.Gauges(
            "etcd_network_active_peers",
            "For each other member, 1 while this member is connected to it, and otherwise 0.",
            (writer, name) =>
            {
                foreach (PeerLinkView link in transport.Links)
                {
                    writer.Sample(name, LinkLabels(ownId, link.MemberId), link.IsConnected ? 1 : 0);
                }
            });
        yield return MetricFamily.Gauges(
            "etcd_network_known_peers",
            "One series with the value 1 for each other member, connected or not.",
            (writer, name) =>
            {
                foreach (PeerLinkView link in transport.Links)
                {
                    writer.Sample(name, LinkLabels(ownId, link.MemberId), 1);
                }
            });
        yield return MetricFamily.Counters(
            "etcd_network_disconnected_peers_total",
            "How often this member has lost its connection for Raft messages to another member.",
            (writer, name) =>
            {
                foreach ((ulong peer, PeerMeter meter) in meters.All)
                {
                    writer.Sample(name, LinkLabels(ownId, peer), meter.Disconnects.Value);
                }
            });
        yield return PerPeer(
            "etcd_network_peer_sent_bytes_total",
            "Outgoing bytes on the connections for Raft messages and snapshots, by member.",
            "To", meters, meter => meter.SentBytes);
        yield return PerPeer(
            "etcd_network_peer_received_bytes_total",
            "Incoming bytes on the connections for Raft messages and snapshots, by member.",
            "From", meters, meter => meter.ReceivedBytes);
        yield return PerPeer(
            "etcd_network_peer_sent_failures_total",
            "Raft messages for a member that were dropped, because its queue was full or its connection closed.",
            "To", meters, meter => meter.SendFailures);
        yield return PerPeer(
            "etcd_network_peer_received_failures_total",
            "Connections from a member that were closed because their data was malformed.",
            "From", meters, meter => meter.ReceiveFailures);
        yield return PerPeer(
            "etcd_network_snapshot_send_success",
            "Snapshots that this member has delivered, by receiver.",
            "To", meters, meter => meter.SnapshotsSent);
        yield return PerPeer(
            "etcd_network_snapshot_send_failures",
            "Snapshots that this member could not deliver, by receiver.",
            "To", meters, meter => meter.SnapshotsFailed);
        yield return MetricFamily.Histograms(
            "etcd_network_peer_round_trip_time_seconds",
            "Time until another member answers a ping of this one.",
            (writer, name) =>
            {
                foreach ((ulong peer, PeerMeter meter) in meters.All)
                {
                    writer.Histogram(name, $"To=\"{Hex(peer)}\"", meter.RoundTrips);
                }
            });
    }

    private static MetricFamily PerPeer(string name, string help, string label, PeerMeters meters, Func<PeerMeter, Counter> counter) =>
        MetricFamily.Counters(name, help, (writer, sampleName) =>
        {
            foreach ((ulong peer, PeerMeter meter) in meters.All)
            {
                writer.Sample(sampleName, $"{label}=\"{Hex(peer)}\"", counter(meter).Value);
            }
        });

    private static string LinkLabels(string ownId, ulong remote) => $"Local=\"{ownId}\",Remote=\"{Hex(remote)}\"";

    private static string Hex(ulong member) => member.ToString("x", CultureInfo.InvariantCulture);
}

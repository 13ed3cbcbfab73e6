using WebEtcd.Node.Logs;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Node.Observation.History;

/// <summary>Reads the history for pages. It is empty while the disk fails or hangs.</summary>
internal sealed class ClusterArchive(SampleHistory samples, EventHistory events, ArchiveReader reader) : IClusterArchive
{
    public async Task<KeptSamples> ReadSamplesAsync(DateTimeOffset from, DateTimeOffset until, TimeSpan step) =>
        await reader.TryReadAsync(() => samples.Read(from, until, step)) ?? new KeptSamples(step, new Dictionary<ulong, IReadOnlyList<KeptSample>>());

    public async Task<IReadOnlyList<ClusterEvent>> ReadEventsAsync(DateTimeOffset from, DateTimeOffset until, Func<ClusterEventKind, bool> isWanted) =>
        await reader.TryReadAsync(() => events.Read(from, until, isWanted)) ?? [];
}

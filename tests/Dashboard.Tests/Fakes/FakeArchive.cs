using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Tests.Fakes;

/// <summary>The history on the disk of a node.</summary>
internal sealed class FakeArchive : IClusterArchive
{
    /// <summary>The shortest step.</summary>
    public TimeSpan Finest { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>Average and maximum of the puts of member 1 in the step that ends at a time; null for no data.</summary>
    public Func<DateTimeOffset, (double Average, double Worst)?> Puts { get; set; } = _ => null;

    /// <summary>The other numbers of each sample.</summary>
    public MemberSample Others { get; set; }

    public List<ClusterEvent> Events { get; } = [];

    public Task<KeptSamples> ReadSamplesAsync(DateTimeOffset from, DateTimeOffset until, TimeSpan step)
    {
        TimeSpan spacing = step > Finest ? step : Finest;
        List<KeptSample> samples = [];
        for (DateTimeOffset at = new(from.UtcTicks - (from.UtcTicks % spacing.Ticks) + spacing.Ticks, TimeSpan.Zero); at < until + spacing; at += spacing)
        {
            if (Puts(at) is { } puts)
            {
                MemberSample sample = Others with { At = at, IsKnown = true, PutsPerSecond = puts.Average };
                samples.Add(new KeptSample(sample, sample with { PutsPerSecond = puts.Worst }));
            }
        }

        return Task.FromResult(new KeptSamples(spacing, new Dictionary<ulong, IReadOnlyList<KeptSample>> { [1] = samples }));
    }

    public Task<IReadOnlyList<ClusterEvent>> ReadEventsAsync(DateTimeOffset from, DateTimeOffset until, Func<ClusterEventKind, bool> isWanted) =>
        Task.FromResult<IReadOnlyList<ClusterEvent>>([.. Events.Where(item => item.At >= from && item.At <= until && isWanted(item.Kind))]);
}

using Microsoft.Extensions.Hosting;
using WebEtcd.Logic.Cluster;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Streams;

/// <summary>
/// Keeps one sample a second of every member for 15 minutes, so that a page has its curves as soon as it opens. Needs 250 KB for an idle member,
/// and about 700 KB for a busy one. Samples of removed members are dropped. After a restart it starts with the samples on disk.
/// </summary>
internal sealed class ClusterHistory(IClusterObserver observer, TimeProvider time, IClusterArchive? archive = null) : BackgroundService
{
    public const int SamplesKept = 900;

    private readonly Lock _lock = new();
    private readonly Dictionary<ulong, Queue<MemberSample>> _samples = [];
    private readonly SampleMeter _meter = new();
    private ClusterTraffic? _traffic;
    private DateTimeOffset _sampledAt;

    /// <summary>When this node last saw a leader with a quorum; null when it has seen none since its start.</summary>
    private volatile MonotonicMoment? _lastLed;

    /// <summary>The traffic of the whole cluster. All pages share one computation for each sample.</summary>
    public ClusterTraffic Traffic
    {
        get
        {
            lock (_lock)
            {
                return _traffic ??= ClusterTraffic.Of(_samples.Values.Select(samples => samples.Skip(samples.Count - ClusterTraffic.SamplesNeeded)), time.GetUtcNow());
            }
        }
    }

    /// <summary>Says how old the data of this node can be while there is no leader.</summary>
    public string DescribeDataAge() => _lastLed?.Age switch
    {
        null => "from before it started",
        { TotalSeconds: < 1 } => "from a moment ago",
        { } age => "from " + Units.Ago(age),
    };

    /// <summary>The last samples of a member, oldest first.</summary>
    public IReadOnlyList<MemberSample> Of(ulong memberId, int count = SamplesKept)
    {
        lock (_lock)
        {
            return _samples.TryGetValue(memberId, out Queue<MemberSample>? samples) ? [.. samples.Skip(samples.Count - count)] : [];
        }
    }

    /// <summary>Takes a sample of every member.</summary>
    public void Sample()
    {
        ClusterView view = observer.Current;
        IReadOnlyList<MemberView> members = view.Members;
        DateTimeOffset now = time.GetUtcNow();
        lock (_lock)
        {
            _traffic = null;
            if (ClusterSummary.Of(view).Health != ClusterHealth.Unavailable)
            {
                _lastLed = new MonotonicMoment(time);
            }

            foreach (ulong removedMember in _samples.Keys.Except(members.Select(member => member.MemberId)).ToArray())
            {
                _samples.Remove(removedMember);
            }

            foreach ((ulong memberId, MemberSample sample) in _meter.Take(view, now))
            {
                if (!_samples.TryGetValue(memberId, out Queue<MemberSample>? samples))
                {
                    _samples[memberId] = samples = new Queue<MemberSample>(SamplesKept);
                }

                if (now < _sampledAt)
                {
                    // The clock was set back. Charts need samples in the order of their times.
                    _samples[memberId] = samples = new Queue<MemberSample>(samples.Where(earlier => earlier.At < now));
                }

                if (samples.Count == SamplesKept)
                {
                    samples.Dequeue();
                }

                samples.Enqueue(sample);
            }

            _sampledAt = now;
        }
    }

    /// <summary>Adds the samples from the disk in front of the samples since the start of the node.</summary>
    public async Task ResumeAsync()
    {
        if (archive is null)
        {
            return;
        }

        DateTimeOffset now = time.GetUtcNow();
        KeptSamples stored = await archive.ReadSamplesAsync(now - TimeSpan.FromSeconds(SamplesKept), now, TimeSpan.FromSeconds(1));
        lock (_lock)
        {
            _traffic = null;
            foreach (MemberView member in observer.Current.Members)
            {
                MemberSample[] recentSamples = _samples.TryGetValue(member.MemberId, out Queue<MemberSample>? samples) ? [.. samples] : [];
                IEnumerable<MemberSample> earlierSamples = (stored.Members.GetValueOrDefault(member.MemberId) ?? [])
                    .SelectMany(sample => SplitIntoSeconds(sample.Typical, stored.Step))
                    .Where(sample => sample.At <= now && (recentSamples.Length == 0 || sample.At < recentSamples[0].At));
                _samples[member.MemberId] = new Queue<MemberSample>(earlierSamples.Concat(recentSamples).TakeLast(SamplesKept));
            }
        }
    }

    /// <summary>Repeats a sample of several seconds, since <see cref="Of"/> counts one sample as one second. Only the last one has its events.</summary>
    private static IEnumerable<MemberSample> SplitIntoSeconds(MemberSample sample, TimeSpan length)
    {
        for (int second = (int)length.TotalSeconds - 1; second > 0; second--)
        {
            yield return sample with { At = sample.At.AddSeconds(-second), NewFailures = 0, Elections = 0, SnapshotMs = 0 };
        }

        yield return sample;
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await ResumeAsync();
        using PeriodicTimer timer = new(TimeSpan.FromSeconds(1), time);
        try
        {
            while (await timer.WaitForNextTickAsync(stoppingToken))
            {
                Sample();
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The node stops.
        }
    }
}

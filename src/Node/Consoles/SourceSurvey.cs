using WebEtcd.Node.Options;
using WebEtcd.Node.Standby;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Consoles;

/// <summary>
/// Asks every member of a running cluster for its state once a second. Members that the user has not named are found in the list of members,
/// and the copy reads from them too when the named ones fail.
/// </summary>
internal sealed class SourceSurvey : IDisposable
{
    private const int MaxAddresses = 64;
    private const int RateSamples = 10;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>A round waits this long for answers. Later ones count in the next round, so a member that hangs delays nothing.</summary>
    private static readonly TimeSpan RoundTimeout = TimeSpan.FromMilliseconds(500);

    private readonly ConsoleOptions _options;
    private readonly TimeProvider _time;
    private readonly List<SourceProbe> _probes;
    private readonly Queue<(long Timestamp, long Revision)> _samples = new();
    private volatile RunningSource _current;

    public SourceSurvey(ConsoleOptions options, TimeProvider time)
    {
        _options = options;
        _time = time;
        _probes = [.. options.Endpoints.Select(CreateProbe)];
        Source = options.ToSource(options.Endpoints);
        _current = new RunningSource(UrlText.NameOf(options.Endpoints[0]), ClusterId: 0)
        {
            AllowsWrites = options.AllowsWrites,
            EtcdctlFlags = options.ToEtcdctlFlags(),
            User = options.User,
        };
    }

    /// <summary>How the copy reaches the cluster. Its endpoints grow with the members that are found.</summary>
    public FollowOptions Source { get; }

    public RunningSource Current => _current;

    private IReadOnlyList<ProbeResult> Results => [.. _probes.Select(static probe => probe.Result).OfType<ProbeResult>()];

    /// <summary>Finds the cluster and its members.</summary>
    /// <exception cref="FollowSourceException">No endpoint answers, or the endpoints belong to several clusters.</exception>
    public async Task BeginAsync(CancellationToken cancellation)
    {
        await AskAllAsync(cancellation).WaitAsync(cancellation);
        cancellation.ThrowIfCancellationRequested();
        ProbeResult[] clusters = [.. Results.Where(static result => result.Status is not null).DistinctBy(static result => result.Status!.Header.ClusterId)];
        _current = clusters switch
        {
            [] => throw new FollowSourceException(string.Join(Environment.NewLine, Results.Select(static result => result.Problem))),
            [ProbeResult only] => _current with { ClusterId = only.Status!.Header.ClusterId },
            _ => throw new FollowSourceException(
                $"{UrlText.NameOf(clusters[0].Address)} and {UrlText.NameOf(clusters[1].Address)} belong to different clusters."),
        };

        // The first picture includes the members that were just found, so that they do not appear as events.
        UpdateProbes(SourcePicture.Update(_current, Results, _time.GetUtcNow()));
        await Task.WhenAny(AskAllAsync(cancellation), Task.Delay(Source.ConnectTimeout, _time, cancellation));
        Publish();
    }

    /// <summary>Keeps <see cref="Current"/> up to date until the call is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        using var timer = new PeriodicTimer(Interval, _time);
        while (await timer.WaitForNextTickAsync(cancellation))
        {
            await Task.WhenAny(AskAllAsync(cancellation), Task.Delay(RoundTimeout, _time, cancellation));
            Publish();
        }
    }

    public void Dispose() => _probes.ForEach(static probe => probe.Dispose());

    /// <summary>
    /// Returns the client URLs of the members that are asked. TLS is not given up. An address of this machine counts only if the cluster seems
    /// to run here: behind a tunnel, it would lead to another program.
    /// </summary>
    /// <remarks>
    /// A password goes only to an address whose certificate is verified, or to the cluster's network if the user has named an address in it.
    /// Behind a tunnel or a load balancer, the advertised addresses may belong to other hosts.
    /// </remarks>
    internal static IReadOnlyList<Uri> FindAddresses(FollowOptions source, IEnumerable<string> advertised)
    {
        IReadOnlyList<Uri> named = source.Endpoints;
        Uri[] urls =
        [
            .. advertised
                .Select(static text => Uri.TryCreate(text, UriKind.Absolute, out Uri? url) ? url : null)
                .OfType<Uri>()
                .Where(url => url.Scheme == Uri.UriSchemeHttps || (url.Scheme == Uri.UriSchemeHttp && !named.All(UrlText.IsEncrypted))),
        ];
        bool runsHere = named.Any(endpoint => IsLocal(endpoint) && urls.Any(url => IsLocal(url) && url.Port == endpoint.Port));
        bool isInNetwork = named.Any(endpoint => !IsLocal(endpoint) && urls.Contains(endpoint));
        return [.. urls.Where(url => (runsHere || !IsLocal(url)) && (source.User is null || MayGetPassword(url))).Distinct()];

        bool MayGetPassword(Uri url) => (UrlText.IsEncrypted(url) && !source.SkipsVerification) || (isInNetwork && !IsLocal(url));
    }

    private static bool IsLocal(Uri url) => url.IsLoopback || AnyAddress.IsHostOf(url);

    private SourceProbe CreateProbe(Uri address) => new(_options.ToSource([address]));

    private Task AskAllAsync(CancellationToken cancellation) => Task.WhenAll(_probes.Select(probe => probe.AskAsync(cancellation)));

    private void Publish()
    {
        IReadOnlyList<ProbeResult> results = Results;
        RunningSource next = SourcePicture.Update(_current, results, _time.GetUtcNow());
        UpdateProbes(next);
        bool isComplete = _options.Endpoints.All(
            endpoint => results.Any(result => result.Address == endpoint && result.Status?.Header.ClusterId == _current.ClusterId));
        next = SourcePicture.MarkSkipped(next, [.. _probes.Select(static probe => probe.Address)], isComplete);
        _current = next with { RevisionsPerSecond = MeasureRate(next.Revision) };
        IEnumerable<Uri> voters = results
            .Where(result => result.Status is { IsLearner: false } status && status.Header.ClusterId == next.ClusterId)
            .Select(static result => result.Address);
        Source.Endpoints = [.. Source.Endpoints.Union(voters).Take(Math.Max(MaxAddresses, Source.Endpoints.Count))];
    }

    private double MeasureRate(long revision)
    {
        _samples.Enqueue((_time.GetTimestamp(), revision));
        (long firstAt, long firstRevision) = _samples.Count > RateSamples ? _samples.Dequeue() : _samples.Peek();
        return revision > firstRevision ? (revision - firstRevision) / _time.GetElapsedTime(firstAt).TotalSeconds : 0;
    }

    private void UpdateProbes(RunningSource source)
    {
        IEnumerable<string> advertised = source.Members.SelectMany(static member => member.ClientUrls);
        Uri[] addresses = [.. _options.Endpoints.Union(FindAddresses(_options.ToSource(_options.Endpoints), advertised).Take(MaxAddresses))];
        foreach (SourceProbe former in _probes.Where(probe => !addresses.Contains(probe.Address)).ToArray())
        {
            _probes.Remove(former);
            former.Dispose();
        }

        _probes.AddRange([.. addresses.Except(_probes.Select(static probe => probe.Address)).Select(CreateProbe)]);
    }
}

using System.Net;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos.Join;

namespace WebEtcd.Node.Joining;

/// <summary>The answers of all addresses of one URL.</summary>
/// <param name="Silence">Why an address did not answer; null if all addresses of one IP version did.</param>
/// <param name="HasMemberWithoutJoin">Whether a member answered that runs without --join.</param>
internal sealed record UrlAnswers(Uri Url, IReadOnlyList<JoinStanding> Answers, string? Silence, bool HasMemberWithoutJoin = false);

/// <summary>The answers of one round of calls.</summary>
internal sealed record JoinSurvey(IReadOnlyList<UrlAnswers> Urls)
{
    /// <summary>A process appears once for each URL and address that reaches it.</summary>
    public IEnumerable<JoinStanding> Answers => Urls.SelectMany(url => url.Answers);

    public JoinStanding[] MembersWith(string token) =>
        [.. Answers.Where(answer => answer.Kind == JoinStanding.Types.Kind.Member && answer.Token == token)];

    /// <summary>Returns the answer that a process gave at one of its own URLs; null if these lead nowhere, or to another process too.</summary>
    public JoinStanding? FindAtOwnUrl(JoinStanding process)
    {
        JoinStanding[] answers = [.. AtUrlsOf(process).SelectMany(url => url.Answers)];
        return answers.All(answer => answer.DirectoryId == process.DirectoryId) ? answers.FirstOrDefault() : null;
    }

    public IEnumerable<UrlAnswers> AtUrlsOf(JoinStanding process)
    {
        Uri[] ownUrls = JoinRows.UrlsOf(process.PeerUrls);
        return Urls.Where(url => ownUrls.Contains(url.Url));
    }
}

/// <summary>Calls all addresses of URLs at the same time.</summary>
internal sealed class JoinSurveyor(IJoinNetwork network, TimeProvider time)
{
    /// <summary>Limit for the addresses of one name, and for the URLs that answers add to a round.</summary>
    private const int MaxTargets = 64;

    /// <summary>Whether the error of a call shows a member that runs without --join. One that is too old denies the call, and still counts.</summary>
    public static bool IsFromMemberWithoutJoin(EtcdError error) => error.Code is StatusCode.Unimplemented or StatusCode.PermissionDenied;

    public async Task<JoinSurvey> AskAsync(IEnumerable<Uri> urls, JoinStanding own, TimeSpan limit, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(limit, time);
        using var timeoutOrStop = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        UrlAnswers[] answers = await Task.WhenAll(urls.Distinct().Select(url => AskUrlAsync(url, own, timeoutOrStop.Token)));
        cancellation.ThrowIfCancellationRequested();
        return new JoinSurvey(answers);
    }

    /// <summary>Asks the URLs, and then those that the answers name: of the processes themselves, and of their clusters' members.</summary>
    public async Task<JoinSurvey> ExploreAsync(IReadOnlyList<Uri> urls, JoinStanding own, CancellationToken cancellation)
    {
        JoinSurvey first = await AskAsync(urls, own, JoinTimes.Call, cancellation);
        IEnumerable<string> named = first.Answers
            .Where(answer => answer.Token == own.Token)
            .SelectMany(answer => answer.PeerUrls.Concat(answer.Members.SelectMany(member => member.PeerUrls)));
        JoinSurvey second = await AskAsync(JoinRows.UrlsOf(named).Except(urls).Take(MaxTargets), own, JoinTimes.Call, cancellation);
        return new JoinSurvey([.. first.Urls, .. second.Urls]);
    }

    private async Task<UrlAnswers> AskUrlAsync(Uri url, JoinStanding own, CancellationToken timeout)
    {
        IReadOnlyList<IPAddress> addresses;
        try
        {
            addresses = await network.ResolveAsync(url, timeout);
        }
        catch (Exception error) when (error is EtcdException or OperationCanceledException)
        {
            return new UrlAnswers(url, [], error is EtcdException ? error.Message : "the name was not resolved in time");
        }

        if (addresses.Count is 0 or > MaxTargets)
        {
            return new UrlAnswers(url, [], addresses.Count == 0 ? "the name has no address" : $"the name has more than {MaxTargets} addresses");
        }

        // Ordered, so that the reported silence does not change with the order in which DNS returns the addresses.
        IEnumerable<IPAddress> ordered = addresses.Distinct().OrderBy(address => address.ToString(), StringComparer.Ordinal);
        Reply[] replies = await Task.WhenAll(ordered.Select(address => AskAddressAsync(url, address, own, timeout)));

        // A name such as localhost has an address of each IP version for one process, which may listen on only one of them.
        bool isComplete = replies.GroupBy(reply => reply.Address.AddressFamily).Any(family => family.All(reply => reply.Silence is null));
        Reply? silent = isComplete ? null : replies.First(reply => reply.Silence is not null);
        return new UrlAnswers(
            url,
            [.. replies.Select(reply => reply.Standing).OfType<JoinStanding>()],
            silent is not null && replies.Length > 1 ? $"{silent.Address}: {silent.Silence}" : silent?.Silence,
            replies.Any(reply => reply is { Standing: null, Silence: null }));
    }

    private async Task<Reply> AskAddressAsync(Uri url, IPAddress address, JoinStanding own, CancellationToken timeout)
    {
        try
        {
            JoinStanding answer = await network.AskAsync(url, address, own, timeout);
            return JoinRows.IsValid(answer) ? new Reply(address, answer, null) : new Reply(address, null, "its answer is invalid");
        }
        catch (EtcdException error)
        {
            return new Reply(address, null, IsFromMemberWithoutJoin(error.Error) ? null : error.Message);
        }
        catch (OperationCanceledException)
        {
            return new Reply(address, null, "no answer in time");
        }
    }

    /// <summary>Without standing and silence, a member without --join has answered.</summary>
    private sealed record Reply(IPAddress Address, JoinStanding? Standing, string? Silence);
}

/// <summary>The processes that have called lately, with their last standing. Thread-safe.</summary>
internal sealed class RecentCallers(string token, TimeProvider time)
{
    // Any process that reaches the peer port can call, so the callers and their standings are limited.
    private const int MaxCallers = 32;
    private const int MaxStandingBytes = 64 << 10;

    private readonly Lock _gate = new();
    private readonly List<(JoinStanding Standing, long At)> _callers = [];

    /// <summary>In the order of their first call.</summary>
    public IReadOnlyList<JoinStanding> All
    {
        get
        {
            lock (_gate)
            {
                DropExpired();
                return [.. _callers.Select(caller => caller.Standing)];
            }
        }
    }

    public void Add(JoinStanding caller)
    {
        if (caller.Token != token || caller.CalculateSize() > MaxStandingBytes || !JoinRows.IsValid(caller))
        {
            return;
        }

        lock (_gate)
        {
            DropExpired();

            // A process with a new directory follows its predecessor at the same URLs.
            _callers.RemoveAll(known => known.Standing.DirectoryId != caller.DirectoryId && known.Standing.PeerUrls.Equals(caller.PeerUrls));
            int index = _callers.FindIndex(known => known.Standing.DirectoryId == caller.DirectoryId);
            if (index >= 0)
            {
                _callers[index] = (caller, time.GetTimestamp());
            }
            else if (_callers.Count < MaxCallers)
            {
                _callers.Add((caller, time.GetTimestamp()));
            }
        }
    }

    private void DropExpired() => _callers.RemoveAll(caller => time.GetElapsedTime(caller.At) > JoinTimes.CallerMemory);
}

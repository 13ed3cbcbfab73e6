using System.Net;
using System.Text.Json;
using WebEtcd.Shared.Values;

namespace WebEtcd.Cli;

/// <summary>
/// Sends a command's requests to one of its endpoints, and moves on from a member that is dead, frozen or cut off. It stays with the
/// cluster of the first member that answers, because revisions mean nothing in another. It serves one request at a time.
/// </summary>
/// <param name="signIn">Called for each new connection.</param>
/// <param name="report">Gets a line for standard error.</param>
internal sealed class EndpointLoop(
    IReadOnlyList<Uri> endpoints,
    Func<Uri, RestRemote> connect,
    Func<RestRemote, CancellationToken, Task> signIn,
    Action<string> report,
    WaitLimits limits) : IDisposable
{
    private readonly HashSet<(Uri Member, Fault Fault)> _reported = [];
    private readonly HashSet<Uri> _answered = [];
    private RestRemote? _remote;
    private int _index;
    private bool _hasReportedOutage;

    private enum Fault
    {
        Silent,
        Unusable,
        OtherCluster,
    }

    /// <summary>Null until a member has answered.</summary>
    public string? ClusterId { get; private set; }

    /// <summary>The --cluster-name of that member; empty if it has none.</summary>
    public string ClusterName { get; private set; } = "";

    /// <summary>The member that gets the next request.</summary>
    public Uri Member => endpoints[_index];

    /// <summary>Whether the requests are streams, which have no time limit, and for which the loop outlasts any outage.</summary>
    public bool IsEndless { get; set; }

    /// <summary>Whether to leave out members whose dry runs lack the marks for leases, forbidden keys and other operations.</summary>
    public bool NeedsCurrentRelease { get; init; }

    /// <summary>Whether the exception is an expected failure of a command that uses the loop.</summary>
    public static bool IsFailure(Exception error) => error is CommandException || DoctorRemote.IsFailure(error);

    public string Describe(Exception error) => AnswerText.Escape(error switch
    {
        CommandException or HttpRequestException { StatusCode: not null } => error.Message,

        // The hints about TLS do not apply to a member that has answered before.
        HttpRequestException when _answered.Contains(Member) => $"the connection was lost ({error.GetBaseException().Message.TrimEnd('.')})",
        _ => DoctorRemote.Describe(error, Member),
    });

    /// <summary>Sends a request until a member answers it. It must be safe to repeat.</summary>
    /// <exception cref="CommandException">No member has served it in time.</exception>
    /// <exception cref="HttpRequestException">A member has refused it, as every other would.</exception>
    public async Task<JsonElement> SendAsync(Func<RestRemote, CancellationToken, Task<JsonElement>> request, CancellationToken cancellation)
    {
        long start = limits.Clock.GetTimestamp();
        for (int failures = 1; ; failures++)
        {
            if (await TrySendAsync(request, cancellation) is { } answer)
            {
                return answer;
            }

            // The members answer their probes, but not this request.
            if (!IsEndless && failures > endpoints.Count && limits.Clock.GetElapsedTime(start) > limits.Outage)
            {
                throw NoMember();
            }

            await Task.Delay(limits.Pause, cancellation);
        }
    }

    public Task<JsonElement> GetAsync(string target, CancellationToken cancellation) =>
        SendAsync((remote, attempt) => remote.GetAsync(target, attempt), cancellation);

    /// <summary>Sends a request once. Returns null if its member has failed, so that its effect is unknown.</summary>
    public async Task<JsonElement?> TrySendAsync(Func<RestRemote, CancellationToken, Task<JsonElement>> request, CancellationToken cancellation)
    {
        RestRemote remote = _remote ?? await ConnectAsync(cancellation);
        using var attempt = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        attempt.CancelAfter(IsEndless ? Timeout.InfiniteTimeSpan : limits.Answer);
        Task<Exception?> watchdog = WatchAsync(remote, attempt);
        Exception failure;
        try
        {
            JsonElement answer = await request(remote, attempt.Token);
            MarkServed();
            return answer;
        }
        catch (Exception error) when (IsMemberFault(error) || (remote.HasLoginToken && StatusOf(error) == HttpStatusCode.Unauthorized))
        {
            cancellation.ThrowIfCancellationRequested();
            failure = error;
        }
        finally
        {
            await attempt.CancelAsync();
            await watchdog;
        }

        Leave(await watchdog ?? failure);
        return null;
    }

    /// <summary>Finds a member that serves, and signs in anew.</summary>
    /// <exception cref="CommandException">No member serves.</exception>
    public async Task<RestRemote> ConnectAsync(CancellationToken cancellation)
    {
        Dispose();
        long start = limits.Clock.GetTimestamp();

        // Each endpoint gets its turn, even if all before it are frozen.
        var probe = TimeSpan.FromTicks(Math.Min(limits.Probe.Ticks, limits.Outage.Ticks / (endpoints.Count + 1)));
        while (true)
        {
            // At the start, closed ports and failed handshakes mean wrong settings rather than an election.
            bool mayRecover = false;
            for (int tried = 0; tried < endpoints.Count; tried++)
            {
                if (!IsEndless && limits.Clock.GetElapsedTime(start) + probe > limits.Outage)
                {
                    throw NoMember();
                }

                _remote = connect(Member);
                try
                {
                    if (await IsOfClusterAsync(_remote, probe, cancellation))
                    {
                        return _remote;
                    }
                }
                catch (Exception error) when (IsMemberFault(error) || StatusOf(error) == HttpStatusCode.NotFound)
                {
                    cancellation.ThrowIfCancellationRequested();
                    mayRecover |= ClusterId is not null || error is OperationCanceledException || StatusOf(error) > HttpStatusCode.NotFound;
                    Leave(error);
                }
            }

            if (!mayRecover)
            {
                throw NoMember();
            }

            if (IsEndless && !_hasReportedOutage)
            {
                _hasReportedOutage = true;
                report("No member can be reached. The command continues when one answers.");
            }

            await Task.Delay(limits.Pause, cancellation);
        }
    }

    /// <summary>Notes that the member serves, so that its next failure is reported again. A stream calls it when data arrives.</summary>
    public void MarkServed()
    {
        _reported.RemoveWhere(entry => entry.Member == Member);
        if (_hasReportedOutage)
        {
            _hasReportedOutage = false;
            report($"Continuing at {UrlText.Of(Member)}.");
        }
    }

    public void Dispose()
    {
        _remote?.Dispose();
        _remote = null;
    }

    private static CommandException NoMember() => new("no_member", "No member could serve the request.");

    private static HttpStatusCode? StatusOf(Exception error) => (error as HttpRequestException)?.StatusCode;

    /// <summary>Whether another member, or this one later, may serve the request.</summary>
    private static bool IsMemberFault(Exception error) =>
        DoctorRemote.IsFailure(error) && (int?)StatusOf(error) is null or 429 or 499 or 500 or (>= 502 and <= 504);

    private async Task<bool> IsOfClusterAsync(RestRemote remote, TimeSpan limit, CancellationToken cancellation)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(limit);
        await signIn(remote, timeout.Token);
        JsonElement cluster = await remote.GetAsync("cluster", timeout.Token);
        string id = AnswerText.Escape(cluster.GetProperty("clusterId").ToString());
        _answered.Add(Member);

        // Each release that has those marks sends this field.
        if (NeedsCurrentRelease && !cluster.TryGetProperty("clusterName", out _))
        {
            Leave(Fault.Unusable, "it runs an earlier release than this command. Upgrade it, or name another member");
            return false;
        }

        if (ClusterId is null)
        {
            (ClusterId, ClusterName) = (id, cluster.TextOf("clusterName"));
        }

        if (id != ClusterId)
        {
            Leave(Fault.OtherCluster, $"it is a member of cluster {id}, and this command began in cluster {ClusterId}");
        }

        return id == ClusterId;
    }

    /// <summary>
    /// A request may rightly take minutes, so probes show whether its member still works. If not, this cancels the request, and returns
    /// the cause. Returns null after the request has ended.
    /// </summary>
    private async Task<Exception?> WatchAsync(RestRemote remote, CancellationTokenSource attempt)
    {
        while (!attempt.IsCancellationRequested)
        {
            try
            {
                await Task.Delay(limits.ProbeInterval, attempt.Token);
                using var timeout = CancellationTokenSource.CreateLinkedTokenSource(attempt.Token);
                timeout.CancelAfter(limits.Probe);
                await remote.GetAsync("cluster", timeout.Token);
            }
            catch (Exception error) when (DoctorRemote.IsFailure(error))
            {
                // A member that refuses the probe, as under overload, still works.
                if (!attempt.IsCancellationRequested && StatusOf(error) is null or > HttpStatusCode.InternalServerError)
                {
                    await attempt.CancelAsync();
                    return error;
                }
            }
        }

        return null;
    }

    /// <summary>A slow handshake must not hide the reason for which the next one fails.</summary>
    private void Leave(Exception error) => Leave(error is OperationCanceledException ? Fault.Silent : Fault.Unusable, Describe(error));

    private void Leave(Fault fault, string reason)
    {
        if (_reported.Add((Member, fault)))
        {
            report($"Cannot use {UrlText.Of(Member)}: {reason.TrimEnd('.')}.");
        }

        Dispose();
        _index = (_index + 1) % endpoints.Count;
    }
}

/// <summary>A failure that the command itself has found. The message names the cause and the next step.</summary>
/// <param name="code">For programs, like the codes of the REST API.</param>
internal sealed class CommandException(string code, string message) : Exception(message)
{
    public string Code => code;
}

using WebEtcd.Node.Options;
using WebEtcd.Node.Standby;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Consoles;

/// <summary>What an address has answered last.</summary>
/// <param name="Status">Null if it has not answered.</param>
/// <param name="Members">Null if the member has not listed them, as a learner never does.</param>
/// <param name="Problem">Why it has not answered.</param>
internal sealed record ProbeResult(Uri Address, StatusResponse? Status, IReadOnlyList<Member>? Members, string? Problem)
{
    /// <summary>The member answers, but does not accept the console's user.</summary>
    public bool RefusesLogin { get; init; }
}

/// <summary>Asks one address for the status of its member and for the list of members. Both calls need no quorum and write no log entry.</summary>
internal sealed class SourceProbe(FollowOptions options) : IDisposable
{
    private readonly SourceConnection _connection = new(options);
    private volatile ProbeResult? _result;
    private Task _asking = Task.CompletedTask;

    public Uri Address => options.Endpoints[0];

    /// <summary>Null until the first question has ended.</summary>
    public ProbeResult? Result => _result;

    /// <summary>Asks, unless the last question is still open. Not thread-safe.</summary>
    public Task AskAsync(CancellationToken cancellation) => _asking = _asking.IsCompleted ? AskNowAsync(cancellation) : _asking;

    public void Dispose() => _connection.Dispose();

    private async Task AskNowAsync(CancellationToken cancellation)
    {
        try
        {
            StatusResponse status = await _connection.CallAsync(SourceMethods.Status, new StatusRequest(), cancellation);
            MemberListResponse? list = status.IsLearner
                ? null
                : await _connection.CallAsync(SourceMethods.MemberList, new MemberListRequest(), cancellation);
            _result = status.Header is null
                ? new ProbeResult(Address, null, null, $"{UrlText.NameOf(Address)} is no etcd")
                : new ProbeResult(Address, status, list?.Members, null);
        }
        catch (FollowSourceException error)
        {
            _result = new ProbeResult(Address, null, null, error.Message) { RefusesLogin = error is SourceRefusalException { IsAccessDenied: true } };
        }
        catch (Exception error) when (error is OperationCanceledException or ObjectDisposedException)
        {
            // The console stops, or the member was removed.
        }
    }
}

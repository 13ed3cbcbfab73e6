using System.Collections.Concurrent;
using Google.Protobuf;
using WebEtcd.Node.Options;
using WebEtcd.Peers;
using WebEtcd.Shared.Protos.Tokens;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine.Auth;

namespace WebEtcd.Node.Security;

/// <summary>
/// Ends logins, and sends the <see cref="SignOutList"/> to the other members. It uses no log entry, so it works
/// without a quorum. Each member passes on all rows that it has, so a member that
/// was down or cut off gets them from any other.
/// </summary>
/// <param name="findOthers">Returns the IDs of the other members.</param>
internal sealed class SignOutService(
    SignOutList list,
    ITokenFormat tokens,
    SimpleTokens simpleTokens,
    LocalSessions sessions,
    AuthStore auth,
    SecurityOptions options,
    IPeerTransport peers,
    Func<IReadOnlyList<ulong>> findOthers,
    TimeProvider time) : BackgroundService, ISignOutService
{
    /// <summary>Added to the life of a token: clocks differ, and a member that is cut off extends a simple token.</summary>
    public static readonly TimeSpan ExtraRetention = TimeSpan.FromDays(1);

    private static readonly TimeSpan SendInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    /// <summary>For each member, the position in this member's list up to which it has confirmed the rows.</summary>
    private readonly ConcurrentDictionary<ulong, (ulong ListId, long Position)> _confirmed = new();

    public Task SignOutAsync(string token) => EndAsync(token, isReplaced: false);

    public async Task<string> ReplaceAsync(string previous, string token)
    {
        if (previous == token)
        {
            return token;
        }

        AuthState state = auth.State;
        string? kept = null;
        bool isOtherUser = false;
        if (await FindLoginAsync(previous, state) is { } old && await FindLoginAsync(token, state) is { } fresh)
        {
            // Root's outdated JWT still manages users, so a sign-in ends it. After a restore, only its password shows that it is outdated.
            bool isOutdated = old.Revision < Math.Max(state.Revision, fresh.Revision) || tokens.IsForOtherPassword(previous, old.User!, state);
            bool reachesFewerMembers = LocalSessions.IsLocal(previous) && !LocalSessions.IsLocal(token);
            isOtherUser = old.User != fresh.User;
            kept = isOtherUser || isOutdated || reachesFewerMembers ? null : tokens.Renew(previous, token) ?? previous;
        }

        // No later sign-out could end the login that the cookie loses. After a failover, another host's cookie still has it.
        if (!AreOneLogin(previous, token))
        {
            await EndAsync(kept is null ? previous : token, isReplaced: !isOtherUser);
        }

        return kept ?? token;
    }

    public bool IsSignedOut(string token) => list.HasUserLeft(token);

    public SignOutsResponse Answer(SignOutsRequest request)
    {
        list.Add(request.Rows);
        foreach (SignOutRow row in request.Rows)
        {
            // Otherwise a member that starts could copy the token before it gets the row.
            simpleTokens.Remove(row.Fingerprint);
        }

        return new SignOutsResponse { ListId = list.Id };
    }

    /// <summary>Sends each member the rows that it lacks. Calls no member while the list is empty.</summary>
    public Task SendMissingAsync(CancellationToken cancellation)
    {
        if (!list.HasRows)
        {
            return Task.CompletedTask;
        }

        list.RemoveExpired();
        IReadOnlyList<ulong> others = findOthers();
        foreach (ulong removed in _confirmed.Keys.Except(others))
        {
            _confirmed.TryRemove(removed, out _);
        }

        return Task.WhenAll(others.Select(member => SendMissingAsync(member, cancellation)));
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(SendInterval, time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            await SendMissingAsync(stoppingToken);
        }
    }

    /// <summary>All local tokens have the same fingerprint, although each is its own login.</summary>
    private static bool AreOneLogin(string first, string second) =>
        !LocalSessions.IsLocal(first) && SignOutList.FingerprintsOf(first).Intersect(SignOutList.FingerprintsOf(second)).Any();

    /// <param name="isReplaced">Until this method returns, the browser still sends the token. Its tabs must not take that for a sign-out.</param>
    private async Task EndAsync(string token, bool isReplaced)
    {
        sessions.End(token);

        // Only valid tokens get a row, so that a caller without a login cannot fill the list.
        if (list.Contains(token) || await tokens.ReadAsync(token, revision: 0, CancellationToken.None) is not { } owner)
        {
            return;
        }

        TimeSpan life = options.AuthToken.SignMethod is null
            ? TimeSpan.FromSeconds(options.AuthTokenTtlSeconds)
            : options.AuthToken.TimeToLive;
        long remainingMs = (long)(life.TotalMilliseconds + ExtraRetention.TotalMilliseconds);
        var request = new SignOutsRequest();
        foreach (string fingerprint in SignOutList.FingerprintsOf(token))
        {
            request.Rows.Add(new SignOutRow { Fingerprint = fingerprint, User = owner.User, RemainingMs = remainingMs, IsReplaced = isReplaced });
        }

        Answer(request);
        await Task.WhenAll(findOthers().Select(member => SendAsync(member, request, CancellationToken.None)));
    }

    /// <summary>Returns null for a named token, whose limits make it another login than that of its user.</summary>
    private async ValueTask<AuthIdentity?> FindLoginAsync(string token, AuthState state)
    {
        if (sessions.NameOf(token, state) is { } user)
        {
            return new AuthIdentity(user, state.Revision);
        }

        return list.Contains(token) ? null : await tokens.ReadAsync(token, state.Revision, CancellationToken.None);
    }

    private async Task SendMissingAsync(ulong member, CancellationToken cancellation)
    {
        // The first call is empty, so a member that is silent costs little.
        (ulong listId, long position) = _confirmed.GetValueOrDefault(member);
        var request = new SignOutsRequest();
        while (await SendAsync(member, request, cancellation) is { } response)
        {
            position = response.ListId == listId ? position : 0;
            listId = response.ListId;
            _confirmed[member] = (listId, position);
            (request, position) = list.ReadAfter(position);
            if (request.Rows.Count == 0)
            {
                return;
            }
        }
    }

    private async Task<SignOutsResponse?> SendAsync(ulong member, SignOutsRequest request, CancellationToken cancellation)
    {
        PeerAnswer<SignOutsResponse> answer = await peers.AskAsync(
            member, PeerMethod.SignOuts, request.ToByteArray(), SignOutsResponse.Parser.ParseFrom, CallTimeout, time, cancellation);
        return answer.Value;
    }
}

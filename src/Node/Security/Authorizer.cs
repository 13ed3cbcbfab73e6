using Google.Protobuf;
using WebEtcd.Node.Consensus;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine.Auth;

namespace WebEtcd.Node.Security;

/// <summary>
/// Identifies callers and checks what they may do outside of the log: reads, watches, and requests for root. Requests that go through the log are authorized
/// when they are applied. While authentication is off, most code only reads <see cref="IsOn"/>, to save time.
/// A member without the cluster's state does not know its users, so every check waits for that state unless it says otherwise.
/// </summary>
internal sealed class Authorizer(
    AuthStore auth,
    ITokenFormat tokens,
    LocalSessions sessions,
    NamedTokens namedTokens,
    Logins logins,
    SignOutList signOuts,
    StateBarrier barrier,
    ReadIndexCoordinator reads) : ICallerService
{
    private const int MaxAttempts = 10;

    /// <summary>
    /// Whether authentication is on, or may be on. The order of the reads matters: the state can arrive between them, and bring the users.
    /// </summary>
    public bool IsOn => !barrier.HasState || auth.IsEnabled;

    /// <summary>Whether authentication is on in what this member has applied. It permits nothing that needs the cluster's state.</summary>
    public bool IsAuthenticationEnabled => auth.IsEnabled;

    async ValueTask<string> ICallerService.NameAsync(CallContext context)
    {
        (AuthState state, AuthIdentity identity) = await IdentifyLocallyAsync(context);
        ThrowIfError(state.CheckUser(identity));
        if (context.IsFromPage && state.IsEnabled && identity.Revision < state.Revision)
        {
            // An outdated JWT reads no keys, and a page has no password with which to get a new one.
            throw new EtcdException(EtcdErrors.AuthOldRevision);
        }

        return identity.User ?? "";
    }

    async ValueTask<bool> ICallerService.IsRootAsync(CallContext context)
    {
        (AuthState state, AuthIdentity identity) = await IdentifyLocallyAsync(context);
        ThrowIfError(state.CheckUser(identity));
        return state.CheckRoot(identity) is null;
    }

    bool ICallerService.IsLockedOut(string user) =>
        auth.State is var state && state.CheckUser(new AuthIdentity(user, state.Revision)) is not null;

    async ValueTask<Action> ICallerService.TrackPasswordAsync(CallContext context)
    {
        (AuthState state, AuthIdentity identity) = await IdentifyLocallyAsync(context);
        string? user = context.Token is not null && identity.Token is null ? identity.User : null;
        return () => ThrowIfError(user is not null && auth.IsEnabled && auth.State.HasEndedLoginsOf(user, state) ? EtcdErrors.InvalidAuthToken : null);
    }

    bool ICallerService.LacksRootRole(string user) =>
        auth.State is var state && state.CheckRoot(new AuthIdentity(user, state.Revision)) is not null;

    bool ICallerService.MayOnlyRead(string? token) => token is not null && !sessions.HasLeader && sessions.OwnerOf(token, auth.State) is not null;

    /// <summary>
    /// Returns the user of the token. Without a token, returns the user of the verified client certificate. The identity is empty if the caller has neither.
    /// </summary>
    /// <exception cref="EtcdException">The token is not valid.</exception>
    public async ValueTask<AuthIdentity> IdentifyAsync(CallContext context) => (await IdentifyWithStateAsync(context)).Identity;

    /// <summary>Identifies the caller of a request that goes through the log.</summary>
    /// <exception cref="EtcdException">The token is not valid.</exception>
    public async ValueTask<AuthIdentity> IdentifyProposerAsync(InternalRaftRequest request, CallContext context)
    {
        (AuthState state, AuthIdentity identity) = await IdentifyWithStateAsync(context);

        // As in etcd, root may revoke leases with an outdated JWT. With the current revision, all releases apply that alike.
        return request.LeaseRevoke is not null && state.IsEnabled && state.CheckRoot(identity) is null
            ? identity with { Revision = state.Revision }
            : identity;
    }

    /// <summary>Returns the name of the user for display; empty if there is no user or the token is invalid. Does not extend the life of the token.</summary>
    public string NameOf(string? token, string? certificateUser) =>
        !auth.IsEnabled ? "" : (token is null ? certificateUser : OwnerOf(token)) ?? "";

    /// <summary>Like the other overload, but also knows the sessions that pages began without a quorum.</summary>
    public string NameOf(CallContext context) =>
        auth.IsEnabled && context is { IsFromPage: true, Token: { } token } && sessions.NameOf(token, auth.State) is { } owner
            ? owner
            : NameOf(context.Token, context.CertificateUser);

    /// <summary>Returns the name of the caller's named token for display; empty if the caller has no valid one.</summary>
    public string TokenNameOf(string? token) => (auth.IsEnabled && token is not null ? FindNamedToken(token)?.Name : null) ?? "";

    /// <summary>Returns the named token that the caller has presented after its expiry, for display; otherwise null.</summary>
    public NamedTokenRow? ExpiredTokenOf(string? token) =>
        auth.IsEnabled && token is not null ? namedTokens.FindExpired(BasicCredentials.Parse(token)?.Password ?? token) : null;

    /// <summary>Returns the header that names the caller in a log entry.</summary>
    /// <exception cref="EtcdException">The caller's named token has ended, or its limits forbid the request.</exception>
    public ValueTask<RequestHeader> CreateHeaderAsync(InternalRaftRequest request, AuthIdentity caller, CallContext context) => caller.Token is null
        ? new(new RequestHeader { Username = caller.User ?? "", AuthRevision = caller.Revision })
        : namedTokens.CreateHeaderAsync(request, caller, context);

    /// <exception cref="EtcdException">The caller is not a valid user.</exception>
    public async ValueTask RequireUserAsync(CallContext context)
    {
        (AuthState state, AuthIdentity identity) = await IdentifyWithStateAsync(context);
        ThrowIfError(state.CheckUser(identity));
    }

    /// <summary>Like <see cref="RequireUserAsync"/>, but does not wait for the cluster's state. Only for answers with names and numbers.</summary>
    /// <exception cref="EtcdException">The caller is not a valid user in what this member has applied.</exception>
    public async ValueTask RequireLocalUserAsync(CallContext context)
    {
        (AuthState state, AuthIdentity identity) = await IdentifyLocallyAsync(context);
        ThrowIfError(state.CheckUser(identity));
    }

    /// <summary>Identifies a caller who may see and manage the own account. The identity is empty while authentication is off.</summary>
    /// <exception cref="EtcdException">The caller is not a valid user, or has a limited token.</exception>
    public async ValueTask<AuthIdentity> RequireUnlimitedAsync(CallContext context)
    {
        (AuthState state, AuthIdentity identity) = await IdentifyWithStateAsync(context);
        ThrowIfError(state.CheckUser(identity) ?? (identity.IsLimited ? EtcdErrors.PermissionDenied : null));
        return identity;
    }

    /// <exception cref="EtcdException">The caller does not have the root role.</exception>
    public async ValueTask RequireRootAsync(CallContext context)
    {
        await CatchUpAsync(context);
        (AuthState state, AuthIdentity identity) = await IdentifyWithStateAsync(context);
        ThrowIfError(state.CheckRoot(identity));
    }

    /// <summary>
    /// Checks the role root after this member has caught up with its leader. Call it before a change of users, roles, members or folder limits:
    /// a lagging member still accepts logins and roles that have ended, and the state machine does not notice that for these changes.
    /// While authentication is off, it waits only for the first read round, which may bring <c>auth enable</c>.
    /// </summary>
    /// <exception cref="EtcdException">The caller does not have the root role, or this member cannot reach a quorum.</exception>
    public async ValueTask RequireCurrentRootAsync(CallContext context)
    {
        await (IsOn ? reads.ConfirmAsync(context) : barrier.CatchUpToWriteAsync(context));
        await RequireRootAsync(context);
    }

    /// <summary>Like <see cref="RequireCurrentRootAsync"/>, for a change of the caller's own account.</summary>
    /// <exception cref="EtcdException">The caller is not a valid user, or this member cannot reach a quorum.</exception>
    public async ValueTask RequireCurrentUserAsync(CallContext context)
    {
        if (IsOn)
        {
            await reads.ConfirmAsync(context);
            await RequireUserAsync(context);
        }
    }

    /// <summary>Checks the caller and then reads. Repeats both if users or roles changed meanwhile. If authentication is off, the identity is empty.</summary>
    /// <exception cref="EtcdException">The check rejected the caller.</exception>
    public ValueTask<TResult> ReadAsync<TArgument, TResult>(
        CallContext context, TArgument argument, Func<TArgument, AuthState, AuthIdentity, EtcdError?> check, Func<TArgument, AuthIdentity, TResult> read) =>
        CheckAndReadAsync(context, argument, check, read, catchesUp: true);

    /// <summary>Returns the parts of a range that the caller may read. Use them only while <see cref="IsCurrent"/> is true for the returned state.</summary>
    /// <exception cref="EtcdException">The caller is not a valid user.</exception>
    public async ValueTask<(AuthState State, IReadOnlyList<(ByteString Key, ByteString RangeEnd)> Parts)> FindReadableAsync(CallContext context, ByteString key, ByteString rangeEnd)
    {
        await CatchUpAsync(context);
        (AuthState state, AuthIdentity identity) = await IdentifyWithStateAsync(context);
        ThrowIfError(state.FindReadable(identity, key, rangeEnd, out IReadOnlyList<(ByteString, ByteString)> readableRanges));
        return (state, readableRanges);
    }

    /// <summary>Whether users and roles have not changed since this state.</summary>
    public bool IsCurrent(AuthState state) => ReferenceEquals(state, auth.State);

    /// <summary>
    /// Checks the caller like <see cref="ReadAsync"/>, but reads nothing.
    /// Renewals of leases use it, so it does not wait to confirm a named token.
    /// </summary>
    /// <exception cref="EtcdException">The check rejected the caller.</exception>
    public async ValueTask RequireAsync<TArgument>(CallContext context, TArgument argument, Func<TArgument, AuthState, AuthIdentity, EtcdError?> check) =>
        await CheckAndReadAsync(context, argument, check, static (_, _) => true, catchesUp: false);

    /// <summary>Checks whether the caller may create a watch.</summary>
    public async ValueTask<WatchCheck> CheckWatchAsync(WatchCreateRequest request, CallContext context)
    {
        // A failure ends the stream, which clients open again. After a refusal they would give the watch up.
        await CatchUpAsync(context);
        AuthState state = auth.State;
        AuthIdentity identity = default;
        EtcdError? error;
        try
        {
            (state, identity) = await IdentifyWithStateAsync(context);
            error = state.CheckWatch(identity, request);
        }
        catch (EtcdException failure) when (failure.Error.Code != StatusCode.Unavailable)
        {
            error = failure.Error;
        }

        return error is null
            ? new WatchCheck(state, null, identity, identity.Token is { } token ? namedTokens.Track(token.Id) : null)
            : new WatchCheck(state, error, default, null);
    }

    private async ValueTask<TResult> CheckAndReadAsync<TArgument, TResult>(
        CallContext context,
        TArgument argument,
        Func<TArgument, AuthState, AuthIdentity, EtcdError?> check,
        Func<TArgument, AuthIdentity, TResult> read,
        bool catchesUp)
    {
        if (catchesUp)
        {
            await CatchUpAsync(context);
        }

        for (int attempt = 0; attempt < MaxAttempts; attempt++)
        {
            (AuthState state, AuthIdentity identity) = await IdentifyWithStateAsync(context);
            if (state.IsEnabled)
            {
                ThrowIfError(check(argument, state, identity));
            }

            TResult result = read(argument, identity);
            if (ReferenceEquals(state, auth.State))
            {
                return result;
            }

            // The result was read with outdated permissions, so it is discarded.
            (result as IDisposable)?.Dispose();
        }

        throw new EtcdException(EtcdErrors.AuthOldRevision);
    }

    /// <summary>Comes before keys and the rights of root. Status and findings do without it, because they are needed most without a quorum.</summary>
    private ValueTask CatchUpAsync(CallContext context) => barrier.HasState ? CatchUpWithTokenAsync(context) : CatchUpWithoutStateAsync(context);

    private async ValueTask CatchUpWithoutStateAsync(CallContext context)
    {
        await barrier.WaitAsync(context);
        await CatchUpWithTokenAsync(context);
    }

    private ValueTask CatchUpWithTokenAsync(CallContext context) => auth.IsEnabled && context.Token is { } token
        ? namedTokens.CatchUpAsync(BasicCredentials.Parse(token)?.Password ?? token, context)
        : default;

    /// <summary>Returns the caller, and the state in which to check the caller's permissions.</summary>
    private ValueTask<(AuthState State, AuthIdentity Identity)> IdentifyWithStateAsync(CallContext context) =>
        barrier.HasState ? IdentifyLocallyAsync(context) : IdentifyAfterWaitAsync(context);

    private async ValueTask<(AuthState State, AuthIdentity Identity)> IdentifyAfterWaitAsync(CallContext context)
    {
        await barrier.WaitAsync(context);
        return await IdentifyLocallyAsync(context);
    }

    private async ValueTask<(AuthState State, AuthIdentity Identity)> IdentifyLocallyAsync(CallContext context)
    {
        for (int attempt = 1; ; attempt++)
        {
            AuthState state = auth.State;
            AuthIdentity identity = await IdentifyAsync(state, context);
            if (identity.User is { } user && auth.State.FindUser(user) is null && !reads.IsLeaderLost())
            {
                // A JWT or a certificate can name a user whose entry this member has not applied yet.
                await reads.WaitAsync(context);
            }

            // Each wait for entries may have changed the users.
            if (IsCurrent(state) || attempt == MaxAttempts)
            {
                return (state, identity);
            }
        }
    }

    private async ValueTask<AuthIdentity> IdentifyAsync(AuthState state, CallContext context)
    {
        if (!state.IsEnabled)
        {
            return default;
        }

        if (context.Token is { } token)
        {
            if (context.IsFromPage && sessions.OwnerOf(token, state) is { } owner)
            {
                return new AuthIdentity(owner, state.Revision);
            }

            if (context.AcceptsPassword && BasicCredentials.Parse(token) is { } credentials)
            {
                return await IdentifyByNamedTokenAsync(credentials.Password, credentials.Name, state, context)
                    ?? await logins.IdentifyAsync(credentials, context);
            }

            if (NamedTokenText.IdOf(token) is not null)
            {
                return await IdentifyByNamedTokenAsync(token, user: null, state, context) ?? throw new EtcdException(EtcdErrors.InvalidAuthToken);
            }

            AuthIdentity? read = signOuts.Contains(token)
                ? null
                : await tokens.ReadAsync(token, state.Revision, context.Cancellation);
            return read is { } identity && await HasCurrentPasswordAsync(token, identity, state, context)
                ? identity
                : throw new EtcdException(EtcdErrors.InvalidAuthToken);
        }

        return context.CertificateUser is { } user ? new AuthIdentity(user, state.Revision) : default;
    }

    /// <summary>
    /// A JWT that is ahead of this member may be for a password that the member has not applied yet. But a JWT from before a restore is
    /// ahead too, so the member catches up and compares again.
    /// </summary>
    /// <exception cref="EtcdException">This member cannot catch up.</exception>
    private async ValueTask<bool> HasCurrentPasswordAsync(string token, AuthIdentity identity, AuthState state, CallContext context)
    {
        if (!tokens.IsForOtherPassword(token, identity.User!, state))
        {
            return true;
        }

        if (identity.Revision <= state.Revision)
        {
            return false;
        }

        await reads.ConfirmAsync(context);
        return !tokens.IsForOtherPassword(token, identity.User!, auth.State);
    }

    private async ValueTask<AuthIdentity?> IdentifyByNamedTokenAsync(string text, string? user, AuthState state, CallContext context) =>
        await namedTokens.VerifyAsync(text, user, context) is { } token
            ? new AuthIdentity(token.User, state.Revision, TokenScope.Of(token))
            : null;

    private string? OwnerOf(string token)
    {
        if (FindNamedToken(token) is { } namedToken)
        {
            return namedToken.User;
        }

        return BasicCredentials.Parse(token) is { } credentials
            ? logins.WasVerified(credentials) ? credentials.Name : null
            : tokens.OwnerOf(token);
    }

    private NamedTokenRow? FindNamedToken(string token) => namedTokens.Find(BasicCredentials.Parse(token)?.Password ?? token);

    private static void ThrowIfError(EtcdError? error)
    {
        if (error is not null)
        {
            throw new EtcdException(error);
        }
    }
}

/// <summary>Whether a caller may create a watch. It holds while <paramref name="State"/> is current.</summary>
/// <param name="Caller">Anonymous after an error, and while authentication is off.</param>
/// <param name="Token">The named token that the watch ends with.</param>
internal readonly record struct WatchCheck(AuthState State, EtcdError? Error, AuthIdentity Caller, ActiveToken? Token);

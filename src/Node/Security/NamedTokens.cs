using System.Collections.Concurrent;
using System.Security.Cryptography;
using WebEtcd.Node.Clients;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Auth;

namespace WebEtcd.Node.Security;

/// <summary>Verifies named tokens with this member's state and clock, and keeps their last uses on this member. Thread-safe.</summary>
internal sealed class NamedTokens(EtcdStateMachine machine, ReadIndexCoordinator reads, TimeProvider time, SecurityOptions security)
{
    /// <summary>The longest time that a member reads with a token after the cluster has acknowledged its revocation.</summary>
    private static readonly TimeSpan MaxStateAge = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<string, ActiveToken> _active = new(StringComparer.Ordinal);

    /// <summary>This member has applied all that was acknowledged before this timestamp; 0 before the first confirmation.</summary>
    private long _confirmedAt;

    /// <summary>The last use of each token on this member since its start.</summary>
    public IEnumerable<NamedTokenUse> Uses => _active.Select(static pair => pair.Value.LastUse).OfType<NamedTokenUse>();

    private long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>
    /// If the text has the form of a named token, waits until this member's tokens are up to date. Otherwise a member that is behind or
    /// cut off would go on accepting a revoked token. All callers share about one confirmation a second.
    /// </summary>
    /// <exception cref="EtcdException">This member cannot reach a quorum.</exception>
    public ValueTask CatchUpAsync(string text, CallContext context)
    {
        if (NamedTokenText.IdOf(text) is not { } id)
        {
            return default;
        }

        long confirmedAt = Volatile.Read(ref _confirmedAt);
        bool isRecent = confirmedAt != 0 && time.GetElapsedTime(confirmedAt) < MaxStateAge;
        return isRecent && machine.Auth.State.NamedTokens.Find(id) is not null ? default : ConfirmAsync(context);
    }

    /// <summary>Returns the token and notes its use; null if the text is no valid token.</summary>
    /// <param name="user">The user whom the token must belong to; null for any.</param>
    public async ValueTask<NamedTokenRow?> VerifyAsync(string text, string? user, CallContext context)
    {
        if (NamedTokenText.IdOf(text) is not { } id)
        {
            return null;
        }

        if (machine.Auth.State.NamedTokens.Find(id) is null && !reads.IsLeaderLost())
        {
            // Another member may have created the token a moment ago.
            await reads.WaitAsync(context);
        }

        if (FindStored(text) is not { } token || (user is not null && user != token.User))
        {
            return null;
        }

        if (HasExpired(token))
        {
            Track(id).RefusedMs = NowMs;
            return null;
        }

        string address = context.Origin is { Address.Length: > 0 } origin ? origin.Address : ClientAddress.WithoutPort(context.Peer);
        Track(id).LastUse = new NamedTokenUse { Id = id, TimeMs = NowMs, Address = security.KeepsOriginAddresses ? address : "" };
        return token;
    }

    /// <summary>Returns the token; null if the text is no valid token. Does not count as a use.</summary>
    public NamedTokenRow? Find(string text) => FindStored(text) is { } token && !HasExpired(token) ? token : null;

    /// <summary>Returns the token if the text was valid until it expired; otherwise null. Never use it to let a caller in.</summary>
    public NamedTokenRow? FindExpired(string text) => FindStored(text) is { } token && HasExpired(token) ? token : null;

    /// <summary>Returns the time since a client last used or tried the token, as far as this member knows. An open stream is a use.</summary>
    public TimeSpan IdleTimeOf(NamedTokenRow token)
    {
        ActiveToken? active = _active.GetValueOrDefault(token.Id);
        long usedMs = Math.Max(token.LastUse?.TimeMs ?? 0, active?.LastUse?.TimeMs ?? 0);
        return active is { HasStreams: true } ? TimeSpan.Zero : TimeSpan.FromMilliseconds(NowMs - Math.Max(usedMs, active?.RefusedMs ?? 0));
    }

    /// <summary>Negative for a token that has expired.</summary>
    public TimeSpan TimeLeftOf(NamedTokenRow token) => TimeSpan.FromMilliseconds(token.ExpiresMs - NowMs);

    public bool IsValid(string id) => FindValid(id) is not null;

    public ActiveToken Track(string id) => _active.GetOrAdd(id, static (id, tokens) => new ActiveToken(id, tokens), this);

    /// <summary>Ends the streams of revoked and expired tokens. Forgets a token when it is revoked.</summary>
    public void EndInvalid()
    {
        foreach ((string id, ActiveToken token) in _active)
        {
            if (machine.Auth.State.NamedTokens.Find(id) is null)
            {
                _active.TryRemove(id, out _);
            }

            if (!token.IsValid)
            {
                token.End();
            }
        }
    }

    /// <summary>Returns the header for the log entry of a caller with a named token.</summary>
    /// <exception cref="EtcdException">The token has ended, or its limits forbid the request.</exception>
    public async ValueTask<RequestHeader> CreateHeaderAsync(InternalRaftRequest request, AuthIdentity caller, CallContext context)
    {
        // A forbidden request stays out of the log.
        if (caller.IsLimited && IsDenied(request, caller))
        {
            // The user may have got a role a moment ago.
            await reads.WaitAsync(context);
            if (IsDenied(request, caller))
            {
                throw new EtcdException(EtcdErrors.PermissionDenied);
            }
        }

        // Read the index before the token, so that the token was valid at this index.
        ulong index = Math.Max(machine.AppliedIndex, machine.Auth.State.NamedTokens.RevokedIndex);
        NamedTokenRow token = FindValid(caller.Token!.Id) ?? throw new EtcdException(EtcdErrors.InvalidAuthToken);
        return new RequestHeader
        {
            Username = token.User,
            AuthRevision = caller.Revision,
            Token = new NamedTokenHeader { Name = token.Name, Folder = token.Folder, IsReadOnly = token.IsReadOnly, CheckedIndex = index },
        };
    }

    private async ValueTask ConfirmAsync(CallContext context)
    {
        long start = time.GetTimestamp();
        await reads.ConfirmAsync(context);
        Volatile.Write(ref _confirmedAt, start);
    }

    private bool IsDenied(InternalRaftRequest request, AuthIdentity caller) =>
        machine.CheckChangePermissions(request, caller) == EtcdErrors.PermissionDenied;

    private NamedTokenRow? FindValid(string id) => machine.Auth.State.NamedTokens.Find(id) is { } token && !HasExpired(token) ? token : null;

    private NamedTokenRow? FindStored(string text) =>
        NamedTokenText.IdOf(text) is { } id
        && machine.Auth.State.NamedTokens.Find(id) is { } token
        && CryptographicOperations.FixedTimeEquals(token.Hash.Span, NamedTokenText.HashOf(text).Span)
            ? token
            : null;

    private bool HasExpired(NamedTokenRow token) => token.ExpiresMs != 0 && NowMs >= token.ExpiresMs;
}

/// <summary>A named token that was used on this member: its last use, and the streams that must end with it. Thread-safe.</summary>
internal sealed class ActiveToken(string id, NamedTokens tokens)
{
    private readonly ConcurrentDictionary<Action, bool> _streams = new();
    private volatile NamedTokenUse? _lastUse;
    private long _refusedMs;

    public NamedTokenUse? LastUse
    {
        get => _lastUse;
        set => _lastUse = value;
    }

    /// <summary>When a client last came with the token after its expiry; 0 if none has.</summary>
    public long RefusedMs
    {
        get => Volatile.Read(ref _refusedMs);
        set => Volatile.Write(ref _refusedMs, value);
    }

    public bool HasStreams => !_streams.IsEmpty;

    public bool IsValid => tokens.IsValid(id);

    /// <param name="end">Ends the stream. It must not block, and may be called more than once.</param>
    public void AddStream(Action end)
    {
        _streams[end] = true;
        if (!IsValid)
        {
            end();
        }
    }

    public void RemoveStream(Action end) => _streams.TryRemove(end, out _);

    public void End()
    {
        foreach ((Action end, _) in _streams)
        {
            end();
        }
    }
}

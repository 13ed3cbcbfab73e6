using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Globalization;
using System.Security.Cryptography;
using WebEtcd.Node.Consensus;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Protos.Tokens;
using WebEtcd.StateMachine.Auth;

namespace WebEtcd.Node.Security;

/// <summary>
/// Random tokens, which every member keeps in memory. The log contains only their fingerprints. A member extends the life of a token whenever the token is used
/// there. After a start, a member copies the tokens of the other members (<see cref="TokenTransfer"/>), and looks up each unknown token on them. The text of a
/// token ends with the log index of its authentication, so that a member that has not applied that entry yet can wait for it.
/// </summary>
/// <remarks>
/// A member accepts tokens only from a peer that has applied the member's last invalidation. It applies later ones to its copies itself.
/// </remarks>
internal sealed class SimpleTokens(ConsensusState state, MonotonicClock clock, TimeSpan timeToLive, ulong lastReplayedIndex) : ITokenRegistry, ITokenFormat
{
    /// <summary>Maximum number of tokens in one response to another member. The size of such a response is limited.</summary>
    private const int MaxListedTokens = 10_000;
    private const int SecretBytes = 24;
    private const long MaxWaitMs = 5000;
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    private readonly ConcurrentDictionary<string, StoredToken> _tokens = new(StringComparer.Ordinal);
    private readonly long _timeToLiveMs = (long)timeToLive.TotalMilliseconds;
    private readonly Lock _gate = new();
    private readonly Dictionary<(string Fingerprint, ulong Index), Task<StoredToken?>> _lookups = [];
    private long _nextSweepMs;

    /// <summary>Guarded by <see cref="_gate"/>. The entries up to the checkpoint are not replayed, so any of them may have invalidated tokens.</summary>
    private Invalidations _invalidations = new(Count: 0, state.AppliedIndex);
    private volatile TaskCompletionSource _cleared = NewSignal();

    /// <summary>Looks up tokens that this member does not have.</summary>
    public required IPeerTokenLookup PeerLookup { get; init; }

    /// <summary>Returns a task that completes when this member has applied all acknowledged entries.</summary>
    public required Func<Task> CatchUp { get; init; }

    public TokenDraft Begin()
    {
        string secret = Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(SecretBytes));
        return new TokenDraft(secret, TokenFingerprint.OfSecret(secret));
    }

    public string Finish(TokenDraft draft, string index, string user, ulong revision, ReadOnlySpan<byte> passwordHash) => $"{draft.Secret}.{index}";

    public async ValueTask<AuthIdentity?> ReadAsync(string token, ulong revision, CancellationToken cancellation)
    {
        if (!TryRead(token, out string fingerprint, out ulong index))
        {
            return null;
        }

        StoredToken? storedToken = (state.AppliedIndex >= index ? Find(fingerprint, index) : null)
            ?? await ShareLookupAsync(fingerprint, index, cancellation);
        if (storedToken is null)
        {
            return null;
        }

        storedToken.ExpiresMs = clock.NowMs + _timeToLiveMs;
        return new AuthIdentity(storedToken.User, revision);
    }

    /// <summary>Handles the lookup of another member.</summary>
    public FindTokenResponse Answer(FindTokenRequest request)
    {
        // Compare the index before looking for the token: the entry at that index may remove it.
        bool isUpToDate = state.AppliedIndex >= request.AppliedIndex;
        return isUpToDate && Find(request.Fingerprint, request.Index) is { } storedToken
            ? new FindTokenResponse { User = storedToken.User, RemainingMs = Math.Max(1, storedToken.ExpiresMs - clock.NowMs) }
            : new FindTokenResponse();
    }

    /// <summary>Lists the valid tokens for a member that has just started.</summary>
    public ListTokensResponse List(ListTokensRequest request)
    {
        if (state.AppliedIndex < request.AppliedIndex)
        {
            return new ListTokensResponse();
        }

        long now = clock.NowMs;
        return new ListTokensResponse
        {
            IsLevel = true,
            Tokens =
            {
                _tokens.Where(token => token.Value.ExpiresMs > now).OrderByDescending(token => token.Value.ExpiresMs).Take(MaxListedTokens).Select(token => new TokenRow
                {
                    Fingerprint = token.Key,
                    Index = token.Value.Index,
                    User = token.Value.User,
                    RemainingMs = token.Value.ExpiresMs - now,
                }),
            },
        };
    }

    /// <summary>
    /// Whether all log entries from before the restart are applied. Do not copy tokens earlier, because older entries about users would delete them again.
    /// </summary>
    public bool IsReplayed => state.AppliedIndex >= lastReplayedIndex;

    /// <summary>
    /// Completes when an installed snapshot has cleared all tokens. They are cleared because the snapshot replaces entries that may have invalidated some of
    /// them.
    /// </summary>
    public Task Cleared => _cleared.Task;

    /// <summary>Copies the tokens of another member.</summary>
    /// <returns>False if the other member has applied fewer entries, or if tokens were invalidated here meanwhile. Then try again.</returns>
    public async Task<bool> CopyFromAsync(Func<ListTokensRequest, Task<ListTokensResponse>> listTokens)
    {
        // The list must also have all logins that this member has applied.
        Invalidations seen = ReadInvalidations();
        var request = new ListTokensRequest { AppliedIndex = Math.Max(seen.LastIndex, state.AppliedIndex) };
        ListTokensResponse response = await listTokens(request);
        lock (_gate)
        {
            if (!response.IsLevel || seen != _invalidations)
            {
                return false;
            }

            foreach (TokenRow row in response.Tokens)
            {
                _tokens.TryAdd(row.Fingerprint, CreateCopy(row.User, row.Index, row.RemainingMs));
            }

            return true;
        }
    }

    public string? OwnerOf(string token) => TryRead(token, out string fingerprint, out ulong index) ? Find(fingerprint, index)?.User : null;

    public void Remove(string fingerprint) => _tokens.TryRemove(fingerprint, out _);

    void ITokenRegistry.Assign(string user, string fingerprint, ulong index)
    {
        // Replaying the log must not restore tokens from before the restart, which may have expired.
        if (index <= lastReplayedIndex)
        {
            return;
        }

        long now = clock.NowMs;
        if (now >= _nextSweepMs)
        {
            RemoveWhere(storedToken => storedToken.ExpiresMs <= now);
            _nextSweepMs = now + (_timeToLiveMs / 4);
        }

        _tokens[fingerprint] = new StoredToken(user, index) { ExpiresMs = now + _timeToLiveMs };
    }

    void ITokenRegistry.Forget(string user, ulong index)
    {
        lock (_gate)
        {
            _invalidations = new Invalidations(_invalidations.Count + 1, index);
            RemoveWhere(storedToken => storedToken.User == user);
        }
    }

    void ITokenRegistry.ForgetAll(ulong index)
    {
        lock (_gate)
        {
            _invalidations = new Invalidations(_invalidations.Count + 1, index);
            _tokens.Clear();
        }

        Interlocked.Exchange(ref _cleared, NewSignal()).SetResult();
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private static bool TryRead(string token, out string fingerprint, out ulong index)
    {
        index = 0;
        int dotIndex = token.LastIndexOf('.');
        bool isToken = dotIndex > 0 && ulong.TryParse(token.AsSpan(dotIndex + 1), NumberStyles.None, CultureInfo.InvariantCulture, out index);
        fingerprint = isToken ? TokenFingerprint.OfToken(token) : "";
        return isToken;
    }

    private StoredToken? Find(string fingerprint, ulong index) =>
        _tokens.TryGetValue(fingerprint, out StoredToken? storedToken) && storedToken.Index == index && storedToken.ExpiresMs > clock.NowMs ? storedToken : null;

    /// <summary>Callers with the same token share a lookup, because one stream can bring thousands of renewals at once.</summary>
    private async Task<StoredToken?> ShareLookupAsync(string fingerprint, ulong index, CancellationToken cancellation)
    {
        while (true)
        {
            Task<StoredToken?>? lookup;
            lock (_lookups)
            {
                if (!_lookups.TryGetValue((fingerprint, index), out lookup))
                {
                    lookup = LookUpAndForgetAsync(fingerprint, index, cancellation);
                    if (!lookup.IsCompleted)
                    {
                        _lookups.Add((fingerprint, index), lookup);
                    }
                }
            }

            try
            {
                // The lookup may have found the token before this caller came, and an invalidation may lie between.
                return await lookup.WaitAsync(cancellation) is null ? null : _tokens.GetValueOrDefault(fingerprint);
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                // The caller that began the lookup has left.
            }
        }
    }

    private async Task<StoredToken?> LookUpAndForgetAsync(string fingerprint, ulong index, CancellationToken cancellation)
    {
        try
        {
            // An index beyond the read index is of another log, for example from before a restore. Waiting would not help.
            Task? caughtUp = state.AppliedIndex < index ? CatchUp() : null;
            long deadlineMs = clock.NowMs + MaxWaitMs;
            while (state.AppliedIndex < index && caughtUp is not { IsCompleted: true } && clock.NowMs < deadlineMs)
            {
                await Task.Delay(PollInterval, clock.Time, cancellation);
            }

            return Find(fingerprint, index) ?? await LookUpOnPeersAsync(fingerprint, index, cancellation);
        }
        finally
        {
            lock (_lookups)
            {
                _lookups.Remove((fingerprint, index));
            }
        }
    }

    private async ValueTask<StoredToken?> LookUpOnPeersAsync(string fingerprint, ulong index, CancellationToken cancellation)
    {
        // If the authentication was not applied here in time, it was never applied or this member is far behind.
        if (state.AppliedIndex < index)
        {
            return null;
        }

        // Not the applied index: it rises only after an invalidation, and under load the other members are often just behind it.
        Invalidations seen = ReadInvalidations();
        var request = new FindTokenRequest { Fingerprint = fingerprint, Index = index, AppliedIndex = seen.LastIndex };
        if (await PeerLookup.FindAsync(request, cancellation) is not { } response)
        {
            return null;
        }

        lock (_gate)
        {
            // Tokens were invalidated here during the lookup, and the other members may not have done so yet. The client must authenticate again.
            if (seen != _invalidations)
            {
                return null;
            }

            return _tokens[fingerprint] = CreateCopy(response.User, index, response.RemainingMs);
        }
    }

    private StoredToken CreateCopy(string user, ulong index, long remainingMs) => new(user, index) { ExpiresMs = clock.NowMs + Math.Min(remainingMs, _timeToLiveMs) };

    private Invalidations ReadInvalidations()
    {
        lock (_gate)
        {
            return _invalidations;
        }
    }

    private void RemoveWhere(Func<StoredToken, bool> predicate)
    {
        foreach ((string fingerprint, StoredToken storedToken) in _tokens)
        {
            if (predicate(storedToken))
            {
                _tokens.TryRemove(fingerprint, out _);
            }
        }
    }

    /// <summary>How often tokens were invalidated here, and the log index of the last time.</summary>
    private readonly record struct Invalidations(long Count, ulong LastIndex);

    private sealed class StoredToken(string user, ulong index)
    {
        private long _expiresMs;

        public string User { get; } = user;

        public ulong Index { get; } = index;

        public long ExpiresMs
        {
            get => Volatile.Read(ref _expiresMs);
            set => Volatile.Write(ref _expiresMs, value);
        }
    }
}

using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace WebEtcd.Client;

/// <summary>
/// The interface of <see cref="EtcdClient"/>, for programs that replace the client in unit tests. A fake implements only the members that the tested code calls. The members
/// for text, JSON and updates call these; any other missing member throws <see cref="NotSupportedException"/>.
/// </summary>
public interface IEtcdClient
{
    /// <inheritdoc cref="EtcdClient.Endpoint"/>
    Uri Endpoint => throw Missing();

    /// <inheritdoc cref="EtcdClient.Users"/>
    IEtcdUsers Users => throw Missing();

    /// <inheritdoc cref="EtcdClient.Members"/>
    IEtcdMembers Members => throw Missing();

    /// <inheritdoc cref="EtcdClient.Maintenance"/>
    IEtcdMaintenance Maintenance => throw Missing();

    /// <inheritdoc cref="EtcdClient.WithNote"/>
    IEtcdClient WithNote(string note) => this;

    /// <inheritdoc cref="EtcdClient.GetStatusAsync"/>
    Task<EtcdStatus> GetStatusAsync(CancellationToken cancellationToken = default) => throw Missing();

    /// <inheritdoc cref="EtcdClient.GetAsync"/>
    Task<EtcdEntry?> GetAsync(EtcdKey key, CancellationToken cancellationToken = default) => throw Missing();

    /// <inheritdoc cref="EtcdClient.GetTextAsync"/>
    async Task<string?> GetTextAsync(EtcdKey key, CancellationToken cancellationToken = default)
        => (await GetAsync(key, cancellationToken).ConfigureAwait(false))?.Value.ToString();

    /// <inheritdoc cref="EtcdClient.GetJsonAsync"/>
    [RequiresUnreferencedCode(EtcdClient.NeedsReflection)]
    [RequiresDynamicCode(EtcdClient.NeedsReflection)]
    async Task<T?> GetJsonAsync<T>(EtcdKey key, CancellationToken cancellationToken = default)
        => await GetAsync(key, cancellationToken).ConfigureAwait(false) is { } entry ? entry.Value.ToObject<T>() : default;

    /// <inheritdoc cref="EtcdClient.CountAsync"/>
    Task<long> CountAsync(EtcdRange range, CancellationToken cancellationToken = default) => throw Missing();

    /// <inheritdoc cref="EtcdClient.ListAsync"/>
    IAsyncEnumerable<EtcdEntry> ListAsync(EtcdRange range, EtcdListOptions? options = null, CancellationToken cancellationToken = default) => throw Missing();

    /// <inheritdoc cref="EtcdClient.PutAsync(EtcdKey, EtcdValue, CancellationToken)"/>
    Task<long> PutAsync(EtcdKey key, EtcdValue value, CancellationToken cancellationToken = default) => throw Missing();

    /// <inheritdoc cref="EtcdClient.PutAsync(EtcdKey, EtcdValue, EtcdLease, CancellationToken)"/>
    Task<long> PutAsync(EtcdKey key, EtcdValue value, EtcdLease lease, CancellationToken cancellationToken = default) => throw Missing();

    /// <inheritdoc cref="EtcdClient.PutAsync(EtcdKey, EtcdValue, TimeSpan, CancellationToken)"/>
    Task<long> PutAsync(EtcdKey key, EtcdValue value, TimeSpan expiresAfter, CancellationToken cancellationToken = default) => throw Missing();

    /// <inheritdoc cref="EtcdClient.PutJsonAsync{T}(EtcdKey, T, CancellationToken)"/>
    [RequiresUnreferencedCode(EtcdClient.NeedsReflection)]
    [RequiresDynamicCode(EtcdClient.NeedsReflection)]
    [OverloadResolutionPriority(1)]
    Task<long> PutJsonAsync<T>(EtcdKey key, T value, CancellationToken cancellationToken = default) => PutAsync(key, EtcdValue.FromJson(value), cancellationToken);

    /// <inheritdoc cref="EtcdClient.PutJsonAsync{T}(EtcdKey, T, EtcdLease, CancellationToken)"/>
    [RequiresUnreferencedCode(EtcdClient.NeedsReflection)]
    [RequiresDynamicCode(EtcdClient.NeedsReflection)]
    Task<long> PutJsonAsync<T>(EtcdKey key, T value, EtcdLease lease, CancellationToken cancellationToken = default)
        => PutAsync(key, EtcdValue.FromJson(value), lease, cancellationToken);

    /// <inheritdoc cref="EtcdClient.PutJsonAsync{T}(EtcdKey, T, TimeSpan, CancellationToken)"/>
    [RequiresUnreferencedCode(EtcdClient.NeedsReflection)]
    [RequiresDynamicCode(EtcdClient.NeedsReflection)]
    Task<long> PutJsonAsync<T>(EtcdKey key, T value, TimeSpan expiresAfter, CancellationToken cancellationToken = default)
        => PutAsync(key, EtcdValue.FromJson(value), expiresAfter, cancellationToken);

    /// <inheritdoc cref="EtcdClient.DeleteAsync"/>
    Task<bool> DeleteAsync(EtcdKey key, CancellationToken cancellationToken = default) => throw Missing();

    /// <inheritdoc cref="EtcdClient.DeleteRangeAsync"/>
    Task<long> DeleteRangeAsync(EtcdRange range, CancellationToken cancellationToken = default) => throw Missing();

    /// <inheritdoc cref="EtcdClient.CompactAsync"/>
    Task CompactAsync(long revision, CancellationToken cancellationToken = default) => throw Missing();

    /// <inheritdoc cref="EtcdClient.TryCreateAsync"/>
    Task<bool> TryCreateAsync(EtcdKey key, EtcdValue value, EtcdLease? lease = null, CancellationToken cancellationToken = default) => throw Missing();

    /// <inheritdoc cref="EtcdClient.TryReplaceAsync"/>
    Task<bool> TryReplaceAsync(EtcdEntry known, EtcdValue value, CancellationToken cancellationToken = default) => throw Missing();

    /// <inheritdoc cref="EtcdClient.TryDeleteAsync"/>
    Task<bool> TryDeleteAsync(EtcdEntry known, CancellationToken cancellationToken = default) => throw Missing();

    /// <inheritdoc cref="EtcdClient.UpdateAsync"/>
    Task<EtcdValue> UpdateAsync(EtcdKey key, Func<EtcdValue?, EtcdValue> change, CancellationToken cancellationToken = default)
        => Updates.RunAsync(this, key, change, cancellationToken);

    /// <inheritdoc cref="EtcdClient.UpdateTextAsync"/>
    Task<string> UpdateTextAsync(EtcdKey key, Func<string?, string> change, CancellationToken cancellationToken = default)
        => Updates.RunTextAsync(this, key, change, cancellationToken);

    /// <inheritdoc cref="EtcdClient.UpdateJsonAsync"/>
    [RequiresUnreferencedCode(EtcdClient.NeedsReflection)]
    [RequiresDynamicCode(EtcdClient.NeedsReflection)]
    Task<T> UpdateJsonAsync<T>(EtcdKey key, Func<T?, T> change, CancellationToken cancellationToken = default)
        => Updates.RunJsonAsync(this, key, change, cancellationToken);

    /// <inheritdoc cref="EtcdClient.Transaction"/>
    EtcdTransaction Transaction() => throw Missing();

    /// <inheritdoc cref="EtcdClient.WatchAsync"/>
    IAsyncEnumerable<EtcdEvent> WatchAsync(EtcdRange range, EtcdWatchOptions? options = null, CancellationToken cancellationToken = default) => throw Missing();

    /// <inheritdoc cref="EtcdClient.FollowAsync"/>
    IAsyncEnumerable<EtcdState> FollowAsync(EtcdRange range, CancellationToken cancellationToken = default) => throw Missing();

    /// <inheritdoc cref="EtcdClient.GrantLeaseAsync"/>
    Task<EtcdLease> GrantLeaseAsync(TimeSpan timeToLive, CancellationToken cancellationToken = default) => throw Missing();

    /// <inheritdoc cref="EtcdClient.LockAsync"/>
    Task<EtcdLock> LockAsync(string name, TimeSpan? timeToLive = null, CancellationToken cancellationToken = default) => throw Missing();

    /// <inheritdoc cref="EtcdClient.TryLockAsync"/>
    Task<EtcdLock?> TryLockAsync(string name, TimeSpan? timeToLive = null, CancellationToken cancellationToken = default) => throw Missing();

    /// <inheritdoc cref="EtcdClient.CampaignAsync"/>
    Task<EtcdLeadership> CampaignAsync(string election, EtcdValue value, TimeSpan? timeToLive = null, CancellationToken cancellationToken = default) => throw Missing();

    /// <inheritdoc cref="EtcdClient.FollowLeaderAsync"/>
    IAsyncEnumerable<EtcdLeader?> FollowLeaderAsync(string election, CancellationToken cancellationToken = default) => throw Missing();

    private static NotSupportedException Missing([CallerMemberName] string member = "") => new($"this {nameof(IEtcdClient)} does not implement {member}");
}

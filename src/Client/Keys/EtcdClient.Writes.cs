using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Google.Protobuf;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Client;

/// <content>Writes of keys. A write whose response is lost is not repeated, but fails with <see cref="EtcdException.MayHaveHappened"/> set.</content>
public sealed partial class EtcdClient
{
    /// <summary>Writes a key that does not expire.</summary>
    /// <returns>The revision of the write.</returns>
    /// <exception cref="EtcdException">The call failed.</exception>
    public Task<long> PutAsync(EtcdKey key, EtcdValue value, CancellationToken cancellationToken = default) => PutAsync(key, value, 0, cancellationToken);

    /// <summary>Writes a key that is deleted when its lease ends.</summary>
    /// <returns>The revision of the write.</returns>
    /// <exception cref="EtcdException">The call failed. The kind is <see cref="EtcdErrorKind.LeaseLost"/> if the lease has ended.</exception>
    public Task<long> PutAsync(EtcdKey key, EtcdValue value, EtcdLease lease, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(lease);
        return PutAsync(key, value, lease.Id, cancellationToken);
    }

    /// <summary>Writes a key that is deleted after a time, even if this program has ended by then.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">The new value.</param>
    /// <param name="expiresAfter">The time until the key is deleted, rounded up to whole seconds. The server may add a few seconds.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The revision of the write.</returns>
    /// <exception cref="EtcdException">The call failed.</exception>
    public async Task<long> PutAsync(EtcdKey key, EtcdValue value, TimeSpan expiresAfter, CancellationToken cancellationToken = default)
    {
        LeaseGrantResponse lease = await GrantAsync(expiresAfter, cancellationToken).ConfigureAwait(false);
        return await PutAsync(key, value, lease.ID, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Writes an object as JSON, with names in camel case.</summary>
    /// <returns>The revision of the write.</returns>
    /// <exception cref="EtcdException">The call failed.</exception>
    [RequiresUnreferencedCode(NeedsReflection)]
    [RequiresDynamicCode(NeedsReflection)]
    [OverloadResolutionPriority(1)]
    public Task<long> PutJsonAsync<T>(EtcdKey key, T value, CancellationToken cancellationToken = default) => PutAsync(key, EtcdValue.FromJson(value), cancellationToken);

    /// <summary>Writes an object as JSON, into a key that is deleted when its lease ends.</summary>
    /// <returns>The revision of the write.</returns>
    /// <exception cref="EtcdException">The call failed. The kind is <see cref="EtcdErrorKind.LeaseLost"/> if the lease has ended.</exception>
    [RequiresUnreferencedCode(NeedsReflection)]
    [RequiresDynamicCode(NeedsReflection)]
    public Task<long> PutJsonAsync<T>(EtcdKey key, T value, EtcdLease lease, CancellationToken cancellationToken = default)
        => PutAsync(key, EtcdValue.FromJson(value), lease, cancellationToken);

    /// <summary>Writes an object as JSON, into a key that is deleted after a time, even if this program has ended by then.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">The new value.</param>
    /// <param name="expiresAfter">The time until the key is deleted, rounded up to whole seconds. The server may add a few seconds.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The revision of the write.</returns>
    /// <exception cref="EtcdException">The call failed.</exception>
    [RequiresUnreferencedCode(NeedsReflection)]
    [RequiresDynamicCode(NeedsReflection)]
    public Task<long> PutJsonAsync<T>(EtcdKey key, T value, TimeSpan expiresAfter, CancellationToken cancellationToken = default)
        => PutAsync(key, EtcdValue.FromJson(value), expiresAfter, cancellationToken);

    /// <summary>Deletes a key.</summary>
    /// <returns>True if the key existed.</returns>
    /// <exception cref="EtcdException">The call failed.</exception>
    public async Task<bool> DeleteAsync(EtcdKey key, CancellationToken cancellationToken = default)
        => await DeleteRangeAsync(EtcdRange.Key(key), cancellationToken).ConfigureAwait(false) > 0;

    /// <summary>Deletes all keys of a range in one atomic step.</summary>
    /// <returns>The number of deleted keys.</returns>
    /// <exception cref="EtcdException">The call failed.</exception>
    public async Task<long> DeleteRangeAsync(EtcdRange range, CancellationToken cancellationToken = default)
    {
        (ByteString key, ByteString end) = range.ToWire();
        DeleteRangeRequest request = new() { Key = key, RangeEnd = end };
        return (await _runner.WriteAsync("DeleteRange", Noted((endpoint, options) => endpoint.Keys.DeleteRangeAsync(request, options)), cancellationToken)
            .ConfigureAwait(false)).Deleted;
    }

    /// <summary>Compacts the history: revisions before this revision can no longer be read.</summary>
    /// <exception cref="EtcdException">The call failed.</exception>
    public Task CompactAsync(long revision, CancellationToken cancellationToken = default)
    {
        CompactionRequest request = new() { Revision = revision };
        return _runner.WriteAsync("Compact", (endpoint, options) => endpoint.Keys.CompactAsync(request, options), cancellationToken);
    }

    private async Task<long> PutAsync(EtcdKey key, EtcdValue value, long leaseId, CancellationToken cancellationToken)
    {
        PutRequest request = new() { Key = Wire.Key(key), Value = Wire.Bytes(value.Bytes), Lease = leaseId };
        return (await _runner.WriteAsync("Put", Noted((endpoint, options) => endpoint.Keys.PutAsync(request, options)), cancellationToken)
            .ConfigureAwait(false)).Header.Revision;
    }
}

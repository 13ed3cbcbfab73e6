using Google.Protobuf;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Runs;

/// <summary>Reads many keys in small requests, all at the same revision.</summary>
/// <param name="revision">The revision to read at; 0 for the revision of the first response.</param>
internal sealed class KeyReader(IKeyValueService keys, long revision = 0)
{
    private const int KeysPerRange = 200;
    private const int KeysPerTxn = 32;

    /// <summary>After the first answer, this member is known to have the revision.</summary>
    private bool _isLocal;

    /// <summary>The revision of all reads; 0 before the first response, unless the constructor got a revision.</summary>
    public long Revision { get; private set; } = revision;

    /// <summary>The most keys of a scope.</summary>
    public int MostKeys { get; init; } = KeyRules.LeastMostKeys;

    /// <summary>Whether a scope that is read without values has the leases of its keys. That takes a read of each leased key's record.</summary>
    public bool ReadsLeases { get; init; }

    /// <summary>Selects the keys of a scope. Only these count against <see cref="MostKeys"/>.</summary>
    public Func<KeyValue, bool> IsWanted { get; init; } = static _ => true;

    /// <summary>Reads the keys of a scope, in key order.</summary>
    /// <exception cref="EtcdException">The keys cannot be read, or there are too many.</exception>
    public async Task<List<T>> ReadAsync<T>(KeyScope scope, bool keysOnly, Func<KeyValue, T> convert, CallContext call)
    {
        Revision = Revision > 0 ? Revision : scope.Revision;
        List<T> results = [];
        foreach ((byte[] name, bool isPrefix) in scope.Parts)
        {
            // Requests for all keys start at a zero byte, because an empty key is invalid.
            ByteString? next = name.Length == 0 ? ByteString.CopyFrom(0) : ByteString.CopyFrom(name);
            ByteString end = isPrefix ? ByteString.CopyFrom(KeyRange.EndOfPrefix(name)) : ByteString.Empty;
            while (next is not null)
            {
                RangeRequest range = new()
                {
                    Key = next, RangeEnd = end, Revision = Revision, Limit = KeysPerRange, KeysOnly = keysOnly,
                    MayOmitLeases = !ReadsLeases, MayOmitCount = true,
                };
                RangeResponse page = await CallAsync(
                    () => keys.RangeAsync(range, call),
                    !isPrefix ? KeyText.Format(name)
                    : name.Length == 0 ? "all keys. Choose a folder that you may read"
                    : $"every key that starts with {KeyText.Format(name)}");
                Revision = Revision > 0 ? Revision : page.Header.Revision;
                results.AddRange(page.Kvs.Where(kv => kv.Key.Span.IndexOf(scope.Contains) >= 0 && IsWanted(kv)).Select(convert));
                if (results.Count > MostKeys)
                {
                    throw new EtcdException(StatusCode.InvalidArgument, $"These are more than {Units.Count(MostKeys)} keys. Select their subfolders one by one.");
                }

                next = page.More ? ByteString.CopyFrom([.. page.Kvs[^1].Key.Span, 0]) : null;
            }
        }

        return results;
    }

    /// <summary>Reads single keys, in the order of their names; null for a key that does not exist.</summary>
    public async Task<List<T?>> ReadAsync<T>(IReadOnlyList<byte[]> names, Func<KeyValue, T> convert, CallContext call, bool keysOnly = false)
        where T : class
    {
        List<T?> results = [];
        foreach (byte[][] chunk in names.Chunk(KeysPerTxn))
        {
            TxnRequest txn = new();
            txn.Success.Add(chunk.Select(name => new RequestOp
            {
                RequestRange = new() { Key = ByteString.CopyFrom(name), Revision = Revision, Serializable = _isLocal, KeysOnly = keysOnly },
            }));
            TxnResponse answer = await ReadAsync(txn, call);
            Revision = Revision > 0 ? Revision : answer.Header.Revision;
            _isLocal = true;
            results.AddRange(answer.Responses.Select(result => result.ResponseRange.Kvs.FirstOrDefault() is { } kv ? convert(kv) : null));
        }

        return results;
    }

    /// <summary>If the transaction is refused, asks for its keys one by one, so that the error names a key that the user really may not read.</summary>
    private async Task<TxnResponse> ReadAsync(TxnRequest txn, CallContext call)
    {
        try
        {
            return await keys.TxnAsync(txn, call);
        }
        catch (EtcdException error) when (error.Error == EtcdErrors.PermissionDenied)
        {
            foreach (ByteString key in txn.Success.Select(op => op.RequestRange.Key))
            {
                await CallAsync(() => keys.RangeAsync(new RangeRequest { Key = key, CountOnly = true }, call), KeyText.Format(key.Span));
            }

            throw;
        }
    }

    /// <summary>Adds the names of the keys to the error if the user may not read them, because the message of etcd does not contain them.</summary>
    private static async Task<T> CallAsync<T>(Func<ValueTask<T>> call, string keys)
    {
        try
        {
            return await call();
        }
        catch (EtcdException error) when (error.Error == EtcdErrors.PermissionDenied)
        {
            throw new EtcdException(StatusCode.PermissionDenied, $"Your roles do not let you read {keys}.");
        }
    }
}

using Google.Protobuf;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Keys.Detail;

/// <summary>A change that the user of the page has made to one key. It can be undone until someone else changes the key.</summary>
/// <param name="Before">The key before the change; null if the change created it.</param>
/// <param name="Revision">The revision of the change.</param>
public sealed record KeyUndo(byte[] Key, KeyValue? Before, long Revision)
{
    public bool IsDeletion { get; init; }

    /// <summary>The key that was deleted when its value was written to <see cref="Key"/>; null unless the change renamed a key.</summary>
    public KeyValue? RenamedKey { get; init; }

    /// <summary>What the user did.</summary>
    public string Title => RenamedKey is not null ? "Renamed to" : IsDeletion ? "Deleted" : Before is null ? "Created" : "Saved";

    /// <summary>The keys that the change and its undo write or delete.</summary>
    internal WatchedRange[] Ranges =>
        RenamedKey is { } renamed ? [WatchedRange.OfKey(Key), WatchedRange.OfKey(renamed.Key.Span)] : [WatchedRange.OfKey(Key)];

    /// <summary>Puts the key back as it was, with its lease. Returns the revision of that, or the reason why nothing was changed.</summary>
    internal async Task<(long Revision, string? Problem)> RunAsync(IKeyValueService keys, IKeyBrowserService browser, CallContext call)
    {
        var name = ByteString.CopyFrom(Key);
        TxnRequest txn = new()
        {
            Compare = { ConditionalWrites.CompareRevision(name, IsDeletion ? 0 : Revision) },
            Success =
            {
                Before is null
                    ? new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = name } }
                    : new RequestOp { RequestPut = new PutRequest { Key = name, Value = Before.Value, Lease = Before.Lease } },
            },
        };
        if (RenamedKey is { } renamed)
        {
            txn.Compare.Add(ConditionalWrites.CompareRevision(renamed.Key, 0));
            txn.Success.Add(new RequestOp { RequestPut = new PutRequest { Key = renamed.Key, Value = renamed.Value, Lease = renamed.Lease } });
            txn.Failure.Add(new RequestOp { RequestRange = new RangeRequest { Key = renamed.Key, CountOnly = true } });
        }

        try
        {
            TxnResponse answer = await keys.TxnAsync(txn, call);
            if (answer.Succeeded)
            {
                return (answer.Header.Revision, null);
            }

            if (answer.Responses is [{ ResponseRange.Count: > 0 }])
            {
                return (0, "A key with the old name exists again, so nothing was changed.");
            }

            string author = OriginText.Person(await LastAuthorAsync(browser, Key, call));
            return (0, $"{author} has changed this key since, so it was left as it is. Its history has every version.");
        }
        catch (EtcdException e) when (e.Error == EtcdErrors.LeaseNotFound)
        {
            return (0, "The lease of this key has expired meanwhile, so it was left as it is.");
        }
        catch (EtcdException e)
        {
            return (0, ErrorText.Of(e.Error));
        }
    }

    /// <summary>Returns time and author of the last change of a key, also of its deletion; null if they are unknown.</summary>
    internal static async Task<ChangeOrigin?> LastAuthorAsync(IKeyBrowserService browser, byte[] key, CallContext call)
    {
        try
        {
            return (await browser.ListRevisionsAsync(new KeyRevisionsQuery(key, 0, 1), call)).Changes is [var last, ..] ? last.Origin : null;
        }
        catch (EtcdException)
        {
            return null;
        }
    }
}

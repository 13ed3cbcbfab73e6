using System.Text;
using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Node.Services.Restoring;

/// <summary>
/// Finds the keys below a prefix that differ between a backup and the store. It reads the history of the backup twice: first for the last
/// revision of each key, then for the values. So memory holds only the names of the folder and the values that differ. Used once.
/// </summary>
/// <param name="range">Reads the store.</param>
/// <param name="hasLease">Whether a lease exists in the store.</param>
/// <param name="maxBytes">Limit for the names, and for the values.</param>
internal sealed class BackupComparer(BackupQuery query, Func<RangeRequest, RangeResponse> range, Func<long, bool> hasLease, long maxBytes)
{
    /// <summary>The objects and the dictionary entry of a key.</summary>
    private const int KeyOverheadBytes = 160;

    private const int KeysPerRange = 200;
    private const string NextStep = "Restore its subfolders one by one.";

    private readonly Dictionary<ByteString, Revision> _lastRevisions = [];
    private readonly List<BackupDifference> _differences = [];
    private long _nameBytes;
    private long _valueBytes;

    /// <summary>The revision of the store that was compared.</summary>
    public long Revision { get; private set; }

    /// <param name="history">The records of the backup, ordered by revision. Enumerated twice.</param>
    /// <exception cref="EtcdException">The backup has no key below the prefix, or a limit is exceeded.</exception>
    public IReadOnlyList<BackupDifference> Compare(Func<IEnumerable<RevisionRecord>> history, CancellationToken cancellation)
    {
        foreach (RevisionRecord record in history())
        {
            cancellation.ThrowIfCancellationRequested();
            Index(record);
        }

        if (_lastRevisions.Count == 0 && !query.AllowsNoKeys)
        {
            // Restoring that state would delete the folder, and the likely cause is a wrong file or name.
            throw NoKeys(history(), cancellation);
        }

        FindAddedKeys(cancellation);
        Revision last = _lastRevisions.Values.DefaultIfEmpty().Max();
        foreach (RevisionRecord record in history().TakeWhile(record => record.Revision <= last))
        {
            cancellation.ThrowIfCancellationRequested();
            if (_lastRevisions.TryGetValue(record.KeyValue.Key, out Revision revision) && revision == record.Revision)
            {
                CompareKey(record.KeyValue);
            }
        }

        _differences.Sort(static (left, right) => left.Key.AsSpan().SequenceCompareTo(right.Key));
        return _differences;
    }

    private static EtcdException TooLarge(string cause) => new(StatusCode.InvalidArgument, $"{cause} {NextStep}");

    private static string Quote(ReadOnlySpan<byte> prefix) => $"“{Encoding.UTF8.GetString(prefix)}”";

    /// <summary>Names the folder as it arrived: an address easily loses a leading slash, and curl may append the name of the file.</summary>
    private EtcdException NoKeys(IEnumerable<RevisionRecord> history, CancellationToken cancellation)
    {
        ReadOnlySpan<byte> prefix = query.Prefix.Span;
        byte[] similar = prefix is [(byte)'/', ..] ? prefix[1..].ToArray() : [(byte)'/', .. prefix];
        bool hasSimilar = similar.Length > 0 && history.Any(record =>
        {
            cancellation.ThrowIfCancellationRequested();
            return record.KeyValue.Key.Span.StartsWith(similar);
        });
        string place = prefix.IsEmpty ? "" : $" in {Quote(prefix)}";
        string advice = hasSimilar && !prefix.IsEmpty
            ? $"Did you mean {Quote(similar)}?"
            : "Check the folder's name, or choose another backup. With a continuous backup, "
                + "'webetcd snapshot download LOCATION before.db --at TIME' saves the state of any earlier time. Then upload that file.";
        return new EtcdException(StatusCode.NotFound, $"{query.Name} has no keys{place}. {advice} {query.NoKeysAdvice}".TrimEnd());
    }

    private void Index(in RevisionRecord record)
    {
        ByteString key = record.KeyValue.Key;
        if (!key.Span.StartsWith(query.Prefix.Span))
        {
            return;
        }

        int countBefore = _lastRevisions.Count;
        if (record.IsTombstone)
        {
            _lastRevisions.Remove(key);
        }
        else
        {
            _lastRevisions[key] = record.Revision;
        }

        _nameBytes += (_lastRevisions.Count - countBefore) * (long)(key.Length + KeyOverheadBytes);
        if (_nameBytes > maxBytes)
        {
            throw TooLarge($"This folder has more than {countBefore} keys in the backup, whose names do not fit into memory.");
        }
    }

    /// <summary>Finds the keys that the backup does not have, and sets <see cref="Revision"/>.</summary>
    private void FindAddedKeys(CancellationToken cancellation)
    {
        ByteString? next = query.Prefix.IsEmpty ? ByteString.CopyFrom(0) : ByteString.CopyFrom(query.Prefix.Span);
        var end = ByteString.CopyFrom(KeyRange.EndOfPrefix(query.Prefix.Span));
        while (next is not null)
        {
            cancellation.ThrowIfCancellationRequested();
            RangeRequest request = new()
            {
                Key = next, RangeEnd = end, Revision = Revision, Limit = KeysPerRange, KeysOnly = true,
                MayOmitLeases = true, MayOmitCount = true,
            };
            RangeResponse page = range(request);
            Revision = Revision > 0 ? Revision : page.Header.Revision;
            foreach (KeyValue added in page.Kvs.Where(kv => !_lastRevisions.ContainsKey(kv.Key)))
            {
                // A hidden key may be the only copy of a value whose earlier key is not restored.
                Add(new BackupDifference(added.Key.ToByteArray(), IsHidden(added) ? RestoreAction.Hidden : RestoreAction.Delete, added.ModRevision));
            }

            next = page.More ? ByteString.CopyFrom([.. page.Kvs[^1].Key.Span, 0]) : null;
        }
    }

    private void CompareKey(KeyValue saved)
    {
        KeyValue? current = range(new RangeRequest { Key = saved.Key, Revision = Revision }).Kvs.FirstOrDefault();
        if (ActionOf(saved, current) is { } action)
        {
            bool isWritten = action is RestoreAction.Create or RestoreAction.Update;
            Add(new BackupDifference(saved.Key.ToByteArray(), action, current?.ModRevision ?? 0, isWritten ? saved : null));
        }
    }

    /// <summary>Returns null if the key needs no change.</summary>
    private RestoreAction? ActionOf(KeyValue saved, KeyValue? current)
    {
        if (IsHidden(saved))
        {
            return RestoreAction.Hidden;
        }

        bool hasSameValue = current is not null && current.Value.Equals(saved.Value);
        if (saved.Lease != 0 && !hasLease(saved.Lease))
        {
            return hasSameValue ? null : RestoreAction.LeaseEnded;
        }

        if (current is null)
        {
            return QueueKey.TryName(saved.Key.Span, saved.Lease, out _) ? RestoreAction.LockReleased : RestoreAction.Create;
        }

        return hasSameValue && current.Lease == saved.Lease ? null : RestoreAction.Update;
    }

    private bool IsHidden(KeyValue kv) => query.HiddenValues.Any(prefix => kv.Key.Span.StartsWith(prefix));

    private void Add(BackupDifference difference)
    {
        _differences.Add(difference);
        _valueBytes += difference.Key.Length + (difference.Saved?.Value.Length ?? 0);
        if (_differences.Count > BackupQuery.MaxChangedKeys)
        {
            throw TooLarge($"More than {BackupQuery.MaxChangedKeys} keys of this folder differ from the backup.");
        }

        if (_valueBytes > maxBytes)
        {
            throw TooLarge($"The values of this folder that differ from the backup take more than {maxBytes >> 20} MiB.");
        }
    }
}

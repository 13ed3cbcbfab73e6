namespace WebEtcd.Raft;

/// <summary>Turns proposals into a leader's entries: within its budget, and one change at a time.</summary>
internal sealed class Proposals(RaftConfig config, ulong term, MemberLog log)
{
    private ulong _unappliedBytes;

    /// <summary>The last entry that may be a change. Any inherited entry may be one.</summary>
    private ulong _lastPossibleChange = log.LastIndex;

    public bool IsChangePending => MayHaveChangeAfter(log.Applied);

    public bool MayHaveChangeAfter(ulong index) => index < _lastPossibleChange;

    /// <summary>Rule 28. An unused budget admits any size, or a large proposal could never pass.</summary>
    public bool TryReserve(ulong bytes)
    {
        ulong budget = config.MaxUnappliedBytes;
        bool fits = budget == 0 || bytes == 0 || _unappliedBytes == 0 || _unappliedBytes + bytes <= budget;
        _unappliedBytes += fits ? bytes : 0;
        return fits;
    }

    /// <summary>Inherited entries return bytes that they have not reserved.</summary>
    public void Release(ulong bytes) => _unappliedBytes -= Math.Min(bytes, _unappliedBytes);

    /// <summary>Rule 31. Quorums that are two changes apart need not overlap.</summary>
    public void Append(EntryType type, ReadOnlyMemory<byte> payload, Roster roster)
    {
        if (type == EntryType.Normal)
        {
            log.Add(term, type, payload);
        }
        else if (!IsChangePending && IsValidChange(type, payload.Span, roster))
        {
            log.Add(term, type, payload);
            _lastPossibleChange = log.LastIndex;
        }
        else
        {
            // Applying the empty entry returns no bytes.
            Release((ulong)payload.Length);
            AppendEmpty();
        }
    }

    public void AppendEmpty() => log.Add(term, EntryType.Normal, data: default);

    private static bool IsValidChange(EntryType type, ReadOnlySpan<byte> payload, Roster roster) =>
        ConfChangeCodec.TryDecode(type, payload, out ConfChange? change, out _) && roster.After(change!) is not null;
}

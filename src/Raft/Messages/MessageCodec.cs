namespace WebEtcd.Raft;

/// <summary>
/// Encodes messages between members as etcd's protocol-buffer message raftpb.Message, so that captured traffic can be decoded with etcd's definitions.
/// </summary>
public static class MessageCodec
{
    /// <summary>The encoded size in bytes.</summary>
    /// <exception cref="ArgumentException">Members do not send this type to each other.</exception>
    public static int Size(Message message)
    {
        ArgumentNullException.ThrowIfNull(message);
        if (!MessageRules.IsBetweenMembers(message.Type))
        {
            throw new ArgumentException($"a message of type {message.Type} stays within its node", nameof(message));
        }

        int size = WireSize.Varint(1, (ulong)message.Type) + WireSize.Varint(2, message.To) + WireSize.Varint(3, message.From)
            + WireSize.Varint(4, message.Term) + WireSize.Varint(5, message.LogTerm) + WireSize.Varint(6, message.Index)
            + WireSize.Varint(8, message.Commit) + WireSize.Varint(10, message.Reject ? 1UL : 0) + WireSize.Varint(11, message.RejectHint)
            + WireSize.Bytes(12, message.Context.Length) + WireSize.Varint(13, message.Vote);
        for (int i = 0; i < message.Entries.Count; i++)
        {
            size = checked(size + WireSize.Nested(7, EntryCodec.Size(message.Entries[i])));
        }

        return message.Snapshot is null ? size : checked(size + WireSize.Nested(9, SnapshotCodec.Size(message.Snapshot)));
    }

    /// <summary>Writes a message into a buffer of at least <see cref="Size"/> bytes, and returns the number of bytes written.</summary>
    public static int Write(Message message, Span<byte> target)
    {
        ArgumentNullException.ThrowIfNull(message);
        var writer = new WireWriter(target);
        writer.WriteVarint(1, (ulong)message.Type);
        writer.WriteVarint(2, message.To);
        writer.WriteVarint(3, message.From);
        writer.WriteVarint(4, message.Term);
        writer.WriteVarint(5, message.LogTerm);
        writer.WriteVarint(6, message.Index);
        for (int i = 0; i < message.Entries.Count; i++)
        {
            Entry entry = message.Entries[i];
            writer.BeginNested(7, EntryCodec.Size(entry));
            EntryCodec.Write(ref writer, entry);
        }

        writer.WriteVarint(8, message.Commit);
        if (message.Snapshot is { } snapshot)
        {
            writer.BeginNested(9, SnapshotCodec.Size(snapshot));
            SnapshotCodec.Write(ref writer, snapshot);
        }

        writer.WriteVarint(10, message.Reject ? 1UL : 0);
        writer.WriteVarint(11, message.RejectHint);
        writer.WriteBytes(12, message.Context.Span);
        writer.WriteVarint(13, message.Vote);
        return writer.Position;
    }

    public static byte[] Encode(Message message)
    {
        byte[] data = new byte[Size(message)];
        Write(message, data);
        return data;
    }

    /// <summary>Decodes a message. Its payloads reference <paramref name="data"/>, which must not change afterwards.</summary>
    /// <exception cref="FormatException">The bytes are not a message between members; the exception's message says why.</exception>
    public static Message Decode(ReadOnlyMemory<byte> data) =>
        TryDecode(data, out Message? message, out string? error) ? message! : throw new FormatException($"not a raft message: {error}");

    public static bool TryDecode(ReadOnlyMemory<byte> data, out Message? message, out string? error)
    {
        var reader = new WireReader(data.Span);
        var fields = default(MessageFields);
        while (reader.NextField(out int field))
        {
            fields.Read(ref reader, field, data);
        }

        if (reader.Error is null && !MessageRules.IsBetweenMembers(fields.Type))
        {
            reader.Fail($"a message of type {fields.Type} stays within its node");
        }

        error = reader.Error;
        message = error is null ? fields.ToMessage() : null;
        return error is null;
    }
}

/// <summary>Collects the fields of a message during decoding.</summary>
internal struct MessageFields
{
    private ulong _to;
    private ulong _from;
    private ulong _term;
    private ulong _logTerm;
    private ulong _index;
    private ulong _commit;
    private ulong _vote;
    private ulong _rejectHint;
    private bool _reject;
    private List<Entry>? _entries;
    private Snapshot? _snapshot;
    private ReadOnlyMemory<byte> _context;

    public MessageType Type { get; private set; }

    public void Read(ref WireReader reader, int field, ReadOnlyMemory<byte> source)
    {
        switch (field)
        {
            case 1:
                Type = (MessageType)reader.ReadEnumValue((ulong)MessageType.PreVoteResponse, "message type");
                break;
            case 2:
                _to = reader.ReadVarint();
                break;
            case 3:
                _from = reader.ReadVarint();
                break;
            case 4:
                _term = reader.ReadVarint();
                break;
            case 5:
                _logTerm = reader.ReadVarint();
                break;
            case 6:
                _index = reader.ReadVarint();
                break;
            case 7:
                (_entries ??= []).Add(EntryCodec.Read(ref reader, Nested(ref reader, source)));
                break;
            case 8:
                _commit = reader.ReadVarint();
                break;
            case 9:
                _snapshot = SnapshotCodec.Read(ref reader, Nested(ref reader, source));
                break;
            case 10:
                _reject = reader.ReadEnumValue(1, "reject flag") == 1;
                break;
            case 11:
                _rejectHint = reader.ReadVarint();
                break;
            case 12:
                _context = Nested(ref reader, source);
                break;
            case 13:
                _vote = reader.ReadVarint();
                break;
            case 14:
                reader.Fail("storage messages are not supported");
                break;
            default:
                reader.Skip();
                break;
        }
    }

    public readonly Message ToMessage() => new()
    {
        Type = Type,
        To = _to,
        From = _from,
        Term = _term,
        LogTerm = _logTerm,
        Index = _index,
        Entries = _entries is null ? [] : _entries,
        Commit = _commit,
        Vote = _vote,
        Snapshot = _snapshot,
        Reject = _reject,
        RejectHint = _rejectHint,
        Context = _context,
    };

    internal static ReadOnlyMemory<byte> Nested(ref WireReader reader, ReadOnlyMemory<byte> source)
    {
        reader.ReadBytesRange(out int start, out int length);
        return source.Slice(start, length);
    }
}

/// <summary>Entries in messages: { type = 1; term = 2; index = 3; data = 4 }.</summary>
internal static class EntryCodec
{
    public static int Size(Entry entry) =>
        WireSize.Varint(1, (ulong)entry.Type) + WireSize.Varint(2, entry.Term) + WireSize.Varint(3, entry.Index) + WireSize.Bytes(4, entry.Data.Length);

    public static void Write(ref WireWriter writer, Entry entry)
    {
        writer.WriteVarint(1, (ulong)entry.Type);
        writer.WriteVarint(2, entry.Term);
        writer.WriteVarint(3, entry.Index);
        writer.WriteBytes(4, entry.Data.Span);
    }

    public static Entry Read(ref WireReader outer, ReadOnlyMemory<byte> source)
    {
        var reader = new WireReader(source.Span);
        ulong type = 0UL;
        ulong term = 0UL;
        ulong index = 0UL;
        ReadOnlyMemory<byte> data = default;
        while (reader.NextField(out int field))
        {
            switch (field)
            {
                case 1:
                    type = reader.ReadEnumValue((ulong)EntryType.ConfChangeV2, "entry type");
                    break;
                case 2:
                    term = reader.ReadVarint();
                    break;
                case 3:
                    index = reader.ReadVarint();
                    break;
                case 4:
                    data = MessageFields.Nested(ref reader, source);
                    break;
                default:
                    reader.Skip();
                    break;
            }
        }

        if (reader.Error is null && (EntryType)type is not (EntryType.Normal or EntryType.ConfChangeV2))
        {
            reader.Fail($"the entry type {type} is not supported");
        }

        outer.AdoptError(reader.Error);
        return new Entry(term, index, (EntryType)type, data);
    }
}

/// <summary>
/// Snapshots in messages: { data = 1; metadata = 2 { conf_state = 1; index = 2; term = 3 } } with
/// conf_state { repeated voters = 1; learners = 2 }. Its fields 3 to 5 describe a joint configuration.
/// </summary>
internal static class SnapshotCodec
{
    public static int Size(Snapshot snapshot) =>
        WireSize.Bytes(1, snapshot.Data.Length) + WireSize.Nested(2, MetadataSize(snapshot.Metadata));

    public static void Write(ref WireWriter writer, Snapshot snapshot)
    {
        writer.WriteBytes(1, snapshot.Data.Span);
        writer.BeginNested(2, MetadataSize(snapshot.Metadata));
        ConfState state = snapshot.Metadata.ConfState;
        writer.BeginNested(1, ConfStateSize(state));
        WriteIds(ref writer, 1, state.Voters);
        WriteIds(ref writer, 2, state.Learners);
        writer.WriteVarint(2, snapshot.Metadata.Index);
        writer.WriteVarint(3, snapshot.Metadata.Term);
    }

    public static Snapshot Read(ref WireReader outer, ReadOnlyMemory<byte> source)
    {
        var reader = new WireReader(source.Span);
        ReadOnlyMemory<byte> data = default;
        var metadata = new SnapshotMetadata(0, 0, new ConfState());
        while (reader.NextField(out int field))
        {
            switch (field)
            {
                case 1:
                    data = MessageFields.Nested(ref reader, source);
                    break;
                case 2:
                    metadata = ReadMetadata(ref reader);
                    break;
                default:
                    reader.Skip();
                    break;
            }
        }

        outer.AdoptError(reader.Error);
        return new Snapshot(metadata, data);
    }

    private static SnapshotMetadata ReadMetadata(ref WireReader outer)
    {
        var reader = new WireReader(outer.ReadBytes());
        var state = new ConfState();
        ulong index = 0UL;
        ulong term = 0UL;
        while (reader.NextField(out int field))
        {
            switch (field)
            {
                case 1:
                    state = ReadConfState(ref reader);
                    break;
                case 2:
                    index = reader.ReadVarint();
                    break;
                case 3:
                    term = reader.ReadVarint();
                    break;
                default:
                    reader.Skip();
                    break;
            }
        }

        outer.AdoptError(reader.Error);
        return new SnapshotMetadata(index, term, state);
    }

    private static ConfState ReadConfState(ref WireReader outer)
    {
        var reader = new WireReader(outer.ReadBytes());
        List<ulong> voters = [], learners = [];
        while (reader.NextField(out int field))
        {
            switch (field)
            {
                case 1:
                    reader.ReadRepeatedVarint(voters);
                    break;
                case 2:
                    reader.ReadRepeatedVarint(learners);
                    break;
                case 3 or 4 or 5:
                    reader.Fail("joint consensus is not supported");
                    break;
                default:
                    reader.Skip();
                    break;
            }
        }

        outer.AdoptError(reader.Error);
        return new ConfState { Voters = voters, Learners = learners };
    }

    private static int MetadataSize(SnapshotMetadata metadata) =>
        WireSize.Nested(1, ConfStateSize(metadata.ConfState)) + WireSize.Varint(2, metadata.Index) + WireSize.Varint(3, metadata.Term);

    private static int ConfStateSize(ConfState state) =>
        IdsSize(state.Voters) + IdsSize(state.Learners);

    private static int IdsSize(IReadOnlyList<ulong> ids)
    {
        int size = 0;
        for (int i = 0; i < ids.Count; i++)
        {
            size += 1 + EntrySize.VarintSize(ids[i]);
        }

        return size;
    }

    private static void WriteIds(ref WireWriter writer, int field, IReadOnlyList<ulong> ids)
    {
        for (int i = 0; i < ids.Count; i++)
        {
            writer.WriteRepeatedVarint(field, ids[i]);
        }
    }
}

namespace WebEtcd.Raft;

/// <summary>How a <see cref="ConfChange"/> changes its member.</summary>
public enum ConfChangeType
{
    AddNode = 0,
    RemoveNode = 1,
    UpdateNode = 2,
    AddLearnerNode = 3,
}

/// <summary>A change of one member, so that each quorum before it overlaps each quorum after it.</summary>
/// <param name="NodeId">0 for a change without effect.</param>
public sealed record ConfChange(ConfChangeType Type, ulong NodeId)
{
    /// <summary>Raft does not read these bytes. The state machine stores the member's addresses in them.</summary>
    public ReadOnlyMemory<byte> Context { get; init; }

    /// <summary>Encodes the payload of an entry of type <see cref="EntryType.ConfChangeV2"/>.</summary>
    public byte[] Encode() => ConfChangeCodec.Encode(this);

    /// <summary>Decodes the payload of an entry of <paramref name="type"/>.</summary>
    /// <exception cref="FormatException">The bytes are not a configuration change; the message says why.</exception>
    public static ConfChange Decode(EntryType type, ReadOnlySpan<byte> data) =>
        ConfChangeCodec.TryDecode(type, data, out ConfChange? change, out string? error)
            ? change!
            : throw new FormatException($"not a configuration change: {error}");
}

/// <summary>
/// Encodes configuration changes in log entries as the protocol-buffer message of etcd's raft:
/// <code>
/// ConfChangeV2 { transition = 1; repeated changes = 2 { type = 1; node_id = 2 }; context = 3 }
/// </code>
/// </summary>
internal static class ConfChangeCodec
{
    public static byte[] Encode(ConfChange change)
    {
        int stepSize = WireSize.Varint(1, (ulong)change.Type) + WireSize.Varint(2, change.NodeId);
        byte[] data = new byte[WireSize.Nested(2, stepSize) + WireSize.Bytes(3, change.Context.Length)];
        var writer = new WireWriter(data);
        writer.BeginNested(2, stepSize);
        writer.WriteVarint(1, (ulong)change.Type);
        writer.WriteVarint(2, change.NodeId);
        writer.WriteBytes(3, change.Context.Span);
        return data;
    }

    public static bool TryDecode(EntryType type, ReadOnlySpan<byte> data, out ConfChange? change, out string? error)
    {
        change = null;
        if (type != EntryType.ConfChangeV2)
        {
            error = $"an entry of type {type} holds no configuration change";
            return false;
        }

        var reader = new WireReader(data);
        ulong transition = 0UL;
        var steps = new List<ConfChange>();
        ReadOnlyMemory<byte> context = default;
        while (reader.NextField(out int field))
        {
            switch (field)
            {
                case 1:
                    transition = reader.ReadVarint();
                    break;
                case 2:
                    steps.Add(ReadStep(ref reader));
                    break;
                case 3:
                    context = reader.ReadBytes().ToArray();
                    break;
                default:
                    reader.Skip();
                    break;
            }
        }

        bool isSingle = transition == 0 && steps.Count == 1;
        error = reader.Error ?? (isSingle ? null : "joint consensus is not supported: a change has one step and no transition");
        change = error is null ? steps[0] with { Context = context } : null;
        return error is null;
    }

    private static ConfChange ReadStep(ref WireReader reader)
    {
        ulong type = 0UL;
        ulong id = 0UL;
        var step = new WireReader(reader.ReadBytes());
        while (step.NextField(out int field))
        {
            switch (field)
            {
                case 1:
                    type = step.ReadEnumValue((ulong)ConfChangeType.AddLearnerNode, "kind of step");
                    break;
                case 2:
                    id = step.ReadVarint();
                    break;
                default:
                    step.Skip();
                    break;
            }
        }

        reader.AdoptError(step.Error);
        return new ConfChange((ConfChangeType)type, id);
    }
}

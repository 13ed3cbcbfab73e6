using Google.Protobuf.Reflection;

namespace WebEtcd.Node.Api.Counting;

/// <summary>What a count needs to know of a field.</summary>
/// <param name="TxnList">See <see cref="ObjectCount.TxnListOf"/>.</param>
/// <param name="Message">Null unless the field holds messages.</param>
internal sealed record FieldShape(FieldType Type, bool IsRepeated, int TxnList, MessageShape? Message);

/// <summary>The fields of a message type in an array, since the library's descriptors make a count as slow as decoding.</summary>
internal sealed class MessageShape
{
    private readonly FieldShape?[] _fields;

    private MessageShape(MessageDescriptor type, Dictionary<MessageDescriptor, MessageShape> known)
    {
        known[type] = this;
        IList<FieldDescriptor> fields = type.Fields.InFieldNumberOrder();
        _fields = new FieldShape?[fields.Count == 0 ? 0 : fields[^1].FieldNumber + 1];
        foreach (FieldDescriptor field in fields)
        {
            MessageShape? message = field.FieldType == FieldType.Message
                ? known.GetValueOrDefault(field.MessageType) ?? new(field.MessageType, known)
                : null;
            _fields[field.FieldNumber] = new(field.FieldType, field.IsRepeated, ObjectCount.TxnListOf(field), message);
        }
    }

    public static MessageShape Of(MessageDescriptor type) => new(type, []);

    public FieldShape? Find(int number) => (uint)number < _fields.Length ? _fields[number] : null;
}

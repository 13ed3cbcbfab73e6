using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf;
using WebEtcd.Logic.Values;

namespace WebEtcd.Logic.Formatting.Kubernetes;

/// <summary>Decodes a stored Kubernetes object into the JSON that its API returns.</summary>
internal sealed class KubernetesObject
{
    /// <summary>A damaged object can have many unknown fields.</summary>
    private const int MaxListedFields = 20;
    private const int MaxListedNameLength = 256;

    /// <summary>A node with its entry in its parent, or an empty object with its table.</summary>
    private const int BytesPerNode = 160;

    private readonly List<string> _unknown = [];

    /// <summary>The way to the field that is being read. A part has a name, or else the index of an item.</summary>
    private readonly List<(string? Name, int Index)> _path = [];

    /// <param name="level">The depth at which the envelope is embedded in another object.</param>
    /// <exception cref="InvalidProtocolBufferException">The object is damaged.</exception>
    /// <exception cref="InvalidDataException">The object is damaged JSON.</exception>
    public KubernetesObject(KubernetesEnvelope envelope, int level = 0)
    {
        if (envelope.ContentType == KubernetesEnvelope.Json)
        {
            Content = ParseJson(envelope.Raw.Span, level);
            IsKnown = true;
            return;
        }

        ValueBudget.Build(envelope.Raw.Length + (3 * BytesPerNode));
        Content["apiVersion"] = envelope.ApiVersion;
        Content["kind"] = envelope.Kind;
        if (KubernetesFields.MessageOf(envelope.ApiVersion, envelope.Kind) is { } message)
        {
            IsKnown = true;
            _path.Add((envelope.Kind, 0));
            ReadFields(Content, message, UnsafeByteOperations.UnsafeWrap(envelope.Raw), level);
        }
    }

    /// <summary>Fields in the order in which they are stored.</summary>
    public JsonObject Content { get; } = [];

    /// <summary>Whether the table of fields contains this kind. If not, only API version and kind are decoded.</summary>
    public bool IsKnown { get; }

    /// <summary>Descriptions of the first fields that are not in the table, because a newer version of Kubernetes wrote them.</summary>
    public IReadOnlyList<string> Unknown => _unknown;

    public int UnknownCount { get; private set; }

    /// <exception cref="InvalidDataException">The JSON is damaged, or not an object.</exception>
    public static JsonObject ParseJson(ReadOnlySpan<byte> json, int level = 0) =>
        ValueTrees.TryNode(json, level, out JsonNode? node) && node is JsonObject content
            ? content
            : throw new InvalidDataException("The value is not a JSON object.");

    /// <summary>Converts decoded content for the code that reads plain JSON. The caller drops the content.</summary>
    public static JsonDocument ToDocument(JsonObject content)
    {
        byte[] json = JsonPieces.Of(content);
        ValueBudget.NextValue();
        return ValueTrees.Document(json)!;
    }

    /// <summary>Returns the text of a field; empty if the field is missing or no string.</summary>
    public static string TextOf(JsonObject? content, string name) =>
        content?[name] is JsonValue value && value.TryGetValue(out string? text) ? text : "";

    private JsonNode? ReadMessage(string message, ByteString bytes, int level)
    {
        if (WellKnownMessages.TryRead(message, bytes, level, out JsonNode? value))
        {
            return value;
        }

        // A message that wraps a single value is shown as that value.
        if (KubernetesFields.Of(message) is { Count: 1 } fields && fields.First().Value is { Name: "", Kind: not FieldKind.Message } singleField)
        {
            JsonObject wrapped = [];
            ReadFields(wrapped, message, bytes, level);
            JsonNode? inner = wrapped[""];
            wrapped.Clear();
            return inner ?? (singleField.Shape == FieldShape.List ? new JsonArray() : "");
        }

        JsonObject target = [];
        ReadFields(target, message, bytes, level);
        return target;
    }

    private void ReadFields(JsonObject target, string message, ByteString bytes, int level)
    {
        ValueBudget.RequireDepth(level);
        IReadOnlyDictionary<int, KubernetesField> fields = KubernetesFields.Of(message);
        ValueBudget.Step(fields.Count);
        using CodedInputStream input = bytes.CreateCodedInput();
        Source source = new(input, bytes, input.Position);
        while (input.ReadTag() is not 0 and var tag)
        {
            int number = WireFormat.GetTagFieldNumber(tag);
            WireFormat.WireType wireType = WireFormat.GetTagWireType(tag);
            if (!fields.TryGetValue(number, out KubernetesField? field) || !HasExpectedType(field, wireType))
            {
                SkipUnknown(input, number);
            }
            else if (field is { Name: "", Kind: FieldKind.Message, Shape: FieldShape.One })
            {
                ReadFields(target, field.Message!, source.ReadPart(), level + 1);
            }
            else
            {
                _path.Add((field.Name, 0));
                ReadField(target, field, wireType, source, level);
                _path.RemoveAt(_path.Count - 1);
            }
        }

        foreach (KubernetesField field in fields.Values.Where(field => field.Empty == EmptyField.Null && !target.ContainsKey(field.Name)))
        {
            ValueBudget.Build(BytesPerNode);
            target[field.Name] = null;
        }
    }

    private void ReadField(JsonObject target, KubernetesField field, WireFormat.WireType wireType, Source source, int level)
    {
        if (field.Shape == FieldShape.Map)
        {
            AddEntry(target, field, source.ReadPart(), level);
        }
        else if (field.Shape == FieldShape.List)
        {
            AddItems(target, field, wireType, source, level);
        }
        else if (ReadValue(field, source, level) is var value && !IsOmitted(field, value))
        {
            target[field.Name] = value;
        }
    }

    private void SkipUnknown(CodedInputStream input, int number)
    {
        long start = input.Position;
        input.SkipLastField();
        ValueBudget.Step(1);
        if (++UnknownCount <= MaxListedFields)
        {
            IEnumerable<string> parts = _path.Select(static part => part.Name is null
                ? $"[{part.Index}]"
                : "." + CutText.Of(part.Name, MaxListedNameLength));
            _unknown.Add($"{string.Concat(parts)[1..]}: field {number}, {input.Position - start} bytes");
        }
    }

    private static bool HasExpectedType(KubernetesField field, WireFormat.WireType wireType) => field.Shape == FieldShape.Map || field.Kind is FieldKind.Text or FieldKind.Bytes or FieldKind.Message
        ? wireType == WireFormat.WireType.LengthDelimited
        : wireType == (field.Kind == FieldKind.Number ? WireFormat.WireType.Fixed64 : WireFormat.WireType.Varint) || (field.Shape == FieldShape.List && wireType == WireFormat.WireType.LengthDelimited);

    private JsonNode? ReadValue(KubernetesField field, Source source, int level)
    {
        ValueBudget.Step(1);
        ValueBudget.Build(BytesPerNode);
        return field.Kind switch
        {
            FieldKind.Text => Charged(source.Input.ReadString()),
            FieldKind.Integer => source.Input.ReadInt64(),
            FieldKind.Boolean => source.Input.ReadBool(),
            FieldKind.Number => Finite(source.Input.ReadDouble()),
            FieldKind.Bytes => Charged(source.ReadPart().ToBase64()),
            _ => ReadMessage(field.Message!, source.ReadPart(), level + 1),
        };
    }

    private static double Finite(double number) => double.IsFinite(number) ? number : throw new InvalidDataException("JSON has no such number.");

    private static string Charged(string text)
    {
        ValueBudget.Build(sizeof(char) * (long)text.Length);
        return text;
    }

    private void AddItems(JsonObject target, KubernetesField field, WireFormat.WireType wireType, Source source, int level)
    {
        if (target[field.Name] is not JsonArray items)
        {
            target[field.Name] = items = [];
        }

        if (wireType != WireFormat.WireType.LengthDelimited || field.Kind is FieldKind.Text or FieldKind.Bytes or FieldKind.Message)
        {
            _path.Add((null, items.Count));
            items.Add(ReadValue(field, source, level));
            _path.RemoveAt(_path.Count - 1);
            return;
        }

        // Repeated numbers may be packed into one field.
        using CodedInputStream packed = source.ReadPart().CreateCodedInput();
        while (!packed.IsAtEnd)
        {
            items.Add(ReadValue(field, source with { Input = packed }, level));
        }
    }

    private void AddEntry(JsonObject target, KubernetesField field, ByteString entry, int level)
    {
        if (target[field.Name] is not JsonObject map)
        {
            target[field.Name] = map = [];
        }

        ValueBudget.Build(BytesPerNode);
        string key = "";
        JsonNode? value = field.Kind == FieldKind.Message ? null : "";
        using CodedInputStream input = entry.CreateCodedInput();
        Source source = new(input, entry, input.Position);
        while (input.ReadTag() is not 0 and var tag)
        {
            switch (WireFormat.GetTagFieldNumber(tag))
            {
                case 1:
                    key = Charged(input.ReadString());
                    break;
                case 2 when !HasExpectedType(field with { Shape = FieldShape.One }, WireFormat.GetTagWireType(tag)):
                    throw new InvalidDataException("An entry of a map has the wrong type.");
                case 2:
                    _path.Add((key, 0));
                    value = ReadValue(field, source, level);
                    _path.RemoveAt(_path.Count - 1);
                    break;
                default:
                    input.SkipLastField();
                    break;
            }
        }

        map[key] = value;
    }

    private static bool IsOmitted(KubernetesField field, JsonNode? value) => field.Empty switch
    {
        EmptyField.Dropped => value is null or JsonObject { Count: 0 },
        EmptyField.Omitted => field.Kind switch
        {
            FieldKind.Text or FieldKind.Bytes => value!.GetValue<string>().Length == 0,
            FieldKind.Integer => value!.GetValue<long>() == 0,
            FieldKind.Boolean => !value!.GetValue<bool>(),
            FieldKind.Number => value!.GetValue<double>() == 0,
            _ => false,
        },
        _ => false,
    };

    /// <summary>A message that is being read.</summary>
    /// <param name="Origin">The position of the input at the start of the message.</param>
    private readonly record struct Source(CodedInputStream Input, ByteString Message, long Origin)
    {
        /// <summary>Reads the field whose tag was just read. It makes no copy, because each level would copy all levels below it.</summary>
        public ByteString ReadPart()
        {
            int start = (int)(Input.Position - Origin);
            Input.SkipLastField();
            ReadOnlyMemory<byte> field = Message.Memory[start..(int)(Input.Position - Origin)];
            int lengthBytes = field.Span.IndexOfAnyInRange((byte)0, (byte)0x7f) + 1;
            return UnsafeByteOperations.UnsafeWrap(field[lengthBytes..]);
        }
    }
}

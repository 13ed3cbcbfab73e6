using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf;

namespace WebEtcd.Logic.Formatting.Kubernetes;

/// <summary>Decodes a stored Kubernetes object into the JSON that its API returns.</summary>
internal sealed class KubernetesObject
{
    /// <summary>Maximum depth of nested messages. Real objects have fewer levels.</summary>
    public const int MaxLevels = 100;

    private readonly List<string> _unknown = [];

    /// <exception cref="InvalidProtocolBufferException">The object is damaged.</exception>
    /// <exception cref="InvalidDataException">The object has too many levels.</exception>
    public KubernetesObject(KubernetesEnvelope envelope)
    {
        if (envelope.ContentType == KubernetesEnvelope.Json)
        {
            Content = ParseJson(envelope.Raw.Span);
            IsKnown = true;
            return;
        }

        Content["apiVersion"] = envelope.ApiVersion;
        Content["kind"] = envelope.Kind;
        if (KubernetesFields.MessageOf(envelope.ApiVersion, envelope.Kind) is { } message)
        {
            IsKnown = true;
            ReadFields(Content, message, ByteString.CopyFrom(envelope.Raw.Span), envelope.Kind, 0);
        }
    }

    /// <summary>Fields in the order in which they are stored.</summary>
    public JsonObject Content { get; } = [];

    /// <summary>Whether the table of fields contains this kind. If not, only API version and kind are decoded.</summary>
    public bool IsKnown { get; }

    /// <summary>Descriptions of fields that are not in the table, because a newer version of Kubernetes wrote them.</summary>
    public IReadOnlyList<string> Unknown => _unknown;

    private static JsonObject ParseJson(ReadOnlySpan<byte> json)
    {
        try
        {
            JsonDocumentOptions options = new() { MaxDepth = MaxLevels, AllowDuplicateProperties = false };
            return JsonNode.Parse(json, documentOptions: options) as JsonObject ?? throw new InvalidDataException("The JSON is not an object.");
        }
        catch (JsonException error)
        {
            throw new InvalidDataException("The object is not valid JSON.", error);
        }
    }

    private JsonNode? ReadMessage(string message, ByteString bytes, string path, int level)
    {
        if (WellKnownMessages.TryRead(message, bytes, out JsonNode? value))
        {
            return value;
        }

        // A message that wraps a single value is shown as that value.
        if (KubernetesFields.Of(message) is { Count: 1 } fields && fields.First().Value is { Name: "", Kind: not FieldKind.Message } singleField)
        {
            JsonObject wrapped = [];
            ReadFields(wrapped, message, bytes, path, level);
            JsonNode? inner = wrapped[""];
            wrapped.Clear();
            return inner ?? (singleField.Shape == FieldShape.List ? new JsonArray() : "");
        }

        JsonObject target = [];
        ReadFields(target, message, bytes, path, level);
        return target;
    }

    private void ReadFields(JsonObject target, string message, ByteString bytes, string path, int level)
    {
        if (level > MaxLevels)
        {
            throw new InvalidDataException("The object is nested too deeply.");
        }

        IReadOnlyDictionary<int, KubernetesField> fields = KubernetesFields.Of(message);
        using CodedInputStream input = bytes.CreateCodedInput();
        while (input.ReadTag() is not 0 and var tag)
        {
            int number = WireFormat.GetTagFieldNumber(tag);
            WireFormat.WireType wireType = WireFormat.GetTagWireType(tag);
            if (!fields.TryGetValue(number, out KubernetesField? field) || !HasExpectedType(field, wireType))
            {
                int start = (int)input.Position;
                input.SkipLastField();
                _unknown.Add($"{path}: field {number}, {input.Position - start} bytes");
            }
            else if (field.Shape == FieldShape.Map)
            {
                AddEntry(target, field, input.ReadBytes(), $"{path}.{field.Name}", level);
            }
            else if (field.Shape == FieldShape.List)
            {
                AddItems(target, field, wireType, input, $"{path}.{field.Name}", level);
            }
            else if (field is { Name: "", Kind: FieldKind.Message })
            {
                ReadFields(target, field.Message!, input.ReadBytes(), path, level + 1);
            }
            else
            {
                JsonNode? value = ReadValue(field, input, $"{path}.{field.Name}", level);
                if (!IsOmitted(field, value))
                {
                    target[field.Name] = value;
                }
            }
        }

        foreach (KubernetesField field in fields.Values.Where(field => field.Empty == EmptyField.Null && !target.ContainsKey(field.Name)))
        {
            target[field.Name] = null;
        }
    }

    private static bool HasExpectedType(KubernetesField field, WireFormat.WireType wireType) => field.Shape == FieldShape.Map || field.Kind is FieldKind.Text or FieldKind.Bytes or FieldKind.Message
        ? wireType == WireFormat.WireType.LengthDelimited
        : wireType == (field.Kind == FieldKind.Number ? WireFormat.WireType.Fixed64 : WireFormat.WireType.Varint) || (field.Shape == FieldShape.List && wireType == WireFormat.WireType.LengthDelimited);

    private JsonNode? ReadValue(KubernetesField field, CodedInputStream input, string path, int level) => field.Kind switch
    {
        FieldKind.Text => input.ReadString(),
        FieldKind.Integer => input.ReadInt64(),
        FieldKind.Boolean => input.ReadBool(),
        FieldKind.Number => input.ReadDouble(),
        FieldKind.Bytes => input.ReadBytes().ToBase64(),
        _ => ReadMessage(field.Message!, input.ReadBytes(), path, level + 1),
    };

    private void AddItems(JsonObject target, KubernetesField field, WireFormat.WireType wireType, CodedInputStream input, string path, int level)
    {
        if (target[field.Name] is not JsonArray items)
        {
            target[field.Name] = items = [];
        }

        if (wireType != WireFormat.WireType.LengthDelimited || field.Kind is FieldKind.Text or FieldKind.Bytes or FieldKind.Message)
        {
            items.Add(ReadValue(field, input, $"{path}[{items.Count}]", level));
            return;
        }

        // Repeated numbers may be packed into one field.
        using CodedInputStream packed = input.ReadBytes().CreateCodedInput();
        while (!packed.IsAtEnd)
        {
            items.Add(ReadValue(field, packed, path, level));
        }
    }

    private void AddEntry(JsonObject target, KubernetesField field, ByteString entry, string path, int level)
    {
        if (target[field.Name] is not JsonObject map)
        {
            target[field.Name] = map = [];
        }

        string key = "";
        JsonNode? value = field.Kind == FieldKind.Message ? null : "";
        using CodedInputStream input = entry.CreateCodedInput();
        while (input.ReadTag() is not 0 and var tag)
        {
            switch (WireFormat.GetTagFieldNumber(tag))
            {
                case 1: key = input.ReadString(); break;
                case 2: value = ReadValue(field, input, $"{path}.{key}", level); break;
                default: input.SkipLastField(); break;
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
}

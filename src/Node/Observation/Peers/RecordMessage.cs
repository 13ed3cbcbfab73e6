using System.Reflection;
using Google.Protobuf;
using WebEtcd.Shared.Observation;
using static Google.Protobuf.WireFormat.WireType;

namespace WebEtcd.Node.Observation.Peers;

/// <summary>
/// Encodes records as protobuf messages, by the <see cref="FieldNumberAttribute"/> of their properties. Reading ignores unknown fields, and a property without
/// a field keeps its default.
/// </summary>
internal static class RecordMessage<T>
    where T : class, new()
{
    /// <summary>A view consists of a dozen small messages, each with its own buffer.</summary>
    private const int BufferBytes = 256;

    private static readonly SortedDictionary<int, RecordField<T>> Fields = new(typeof(T).GetProperties()
        .Where(property => property.IsDefined(typeof(FieldNumberAttribute)))
        .ToDictionary(property => property.GetCustomAttribute<FieldNumberAttribute>()!.Number, property => FieldTypes.Of(property.PropertyType).FieldOf<T>(property)));

    public static ByteString Write(T record)
    {
        using MemoryStream message = new();
        using (CodedOutputStream output = new(message, BufferBytes, leaveOpen: true))
        {
            foreach ((int number, RecordField<T> field) in Fields)
            {
                field.Write(record, number, output);
            }
        }

        return UnsafeByteOperations.UnsafeWrap(message.ToArray());
    }

    /// <param name="message">A message that <see cref="Write"/> created, possibly in another version.</param>
    /// <param name="clockShift">Added to all points in time, to convert them from the writer's clock to this member's.</param>
    /// <exception cref="InvalidProtocolBufferException">The message is malformed.</exception>
    /// <exception cref="ArgumentOutOfRangeException">A time is outside the range of <see cref="DateTimeOffset"/>.</exception>
    public static T Read(ByteString message, TimeSpan clockShift)
    {
        T record = new();
        using CodedInputStream input = message.CreateCodedInput();
        while (input.ReadTag() is var tag and not 0)
        {
            if (Fields.TryGetValue(WireFormat.GetTagFieldNumber(tag), out RecordField<T>? field) && field.Wire == WireFormat.GetTagWireType(tag))
            {
                field.Read(record, input, clockShift);
            }
            else
            {
                input.SkipLastField();
            }
        }

        return record;
    }
}

/// <summary>Reads and writes one property of a record as a field of a message.</summary>
internal abstract class RecordField<TRecord>
{
    public abstract WireFormat.WireType Wire { get; }

    public abstract void Write(TRecord record, int number, CodedOutputStream output);

    public abstract void Read(TRecord record, CodedInputStream input, TimeSpan clockShift);

}

internal sealed class RecordField<TRecord, TValue>(PropertyInfo property, FieldType<TValue> type) : RecordField<TRecord>
{
    private readonly Func<TRecord, TValue> _get = property.GetMethod!.CreateDelegate<Func<TRecord, TValue>>();
    private readonly Action<TRecord, TValue> _set = property.SetMethod!.CreateDelegate<Action<TRecord, TValue>>();

    public override WireFormat.WireType Wire => type.Wire;

    public override void Write(TRecord record, int number, CodedOutputStream output) => type.Write(output, number, _get(record));

    public override void Read(TRecord record, CodedInputStream input, TimeSpan clockShift) => _set(record, type.Read(input, _get(record), clockShift));
}

/// <summary>Encodes values of one type as fields of a message.</summary>
internal abstract class FieldType
{
    public abstract RecordField<TRecord> FieldOf<TRecord>(PropertyInfo property);
}

internal abstract class FieldType<T>(WireFormat.WireType wire) : FieldType
{
    public WireFormat.WireType Wire => wire;

    public sealed override RecordField<TRecord> FieldOf<TRecord>(PropertyInfo property) => new RecordField<TRecord, T>(property, this);

    /// <summary>Writes a field. Omits it if the value is the default.</summary>
    public abstract void Write(CodedOutputStream output, int number, T value);

    /// <param name="currentValue">Current value of the property. Each field of a list adds an item to it.</param>
    /// <param name="clockShift">Added to points in time.</param>
    public abstract T Read(CodedInputStream input, T currentValue, TimeSpan clockShift);
}

/// <summary>The types that properties of exchanged records may have. Times are in microseconds. Each type is named here, because native code can contain only generic classes that are known when it is compiled.</summary>
internal static class FieldTypes
{
    private static readonly Dictionary<Type, FieldType> Types = new()
    {
        [typeof(bool)] = new SingleType<bool>(Varint, (output, value) => output.WriteBool(value), (input, _) => input.ReadBool(), false),
        [typeof(int)] = new SingleType<int>(Varint, (output, value) => output.WriteInt32(value), (input, _) => input.ReadInt32(), 0),
        [typeof(long)] = new SingleType<long>(Varint, (output, value) => output.WriteInt64(value), (input, _) => input.ReadInt64(), 0),
        [typeof(ulong)] = new SingleType<ulong>(Varint, (output, value) => output.WriteUInt64(value), (input, _) => input.ReadUInt64(), 0),
        [typeof(ulong?)] = new SingleType<ulong?>(Varint, (output, value) => output.WriteUInt64(value!.Value), (input, _) => input.ReadUInt64(), null),
        [typeof(double)] = new SingleType<double>(Fixed64, (output, value) => output.WriteDouble(value), (input, _) => input.ReadDouble(), 0),
        [typeof(string)] = new SingleType<string>(LengthDelimited, (output, value) => output.WriteString(value), (input, _) => input.ReadString(), ""),
        [typeof(TimeSpan)] = new SingleType<TimeSpan>(Varint, (output, value) => output.WriteInt64(Micros.Of(value)), (input, _) => ReadDuration(input), default),
        [typeof(TimeSpan?)] = new SingleType<TimeSpan?>(Varint, (output, value) => output.WriteInt64(Micros.Of(value!.Value)), (input, _) => ReadDuration(input), null),
        [typeof(DateTimeOffset)] = new SingleType<DateTimeOffset>(Varint, (output, value) => output.WriteInt64(Micros.Of(value)), ReadTime, default),
        [typeof(DateTimeOffset?)] = new SingleType<DateTimeOffset?>(Varint, (output, value) => output.WriteInt64(Micros.Of(value!.Value)), (input, shift) => ReadTime(input, shift), null),
        [typeof(IReadOnlyList<int>)] = new NumbersType(),
        [typeof(RaftView)] = new NestedType<RaftView>(),
        [typeof(SlowLeaderView)] = new OptionalType<SlowLeaderView>(),
        [typeof(SlowLeaderState)] = new SingleType<SlowLeaderState>(
            Varint, (output, value) => output.WriteEnum((int)value), (input, _) => (SlowLeaderState)input.ReadEnum(), default),
        [typeof(LateCommitsView)] = new OptionalType<LateCommitsView>(),
        [typeof(LateCommitsState)] = new SingleType<LateCommitsState>(
            Varint, (output, value) => output.WriteEnum((int)value), (input, _) => (LateCommitsState)input.ReadEnum(), default),
        [typeof(ResignationView)] = new OptionalType<ResignationView>(),
        [typeof(DashboardView)] = new OptionalType<DashboardView>(),
        [typeof(StoreView)] = new NestedType<StoreView>(),
        [typeof(StorageView)] = new NestedType<StorageView>(),
        [typeof(WalView)] = new OptionalType<WalView>(),
        [typeof(IReadOnlyList<SegmentView>)] = new NestedListType<SegmentView>(),
        [typeof(SnapshotView)] = new OptionalType<SnapshotView>(),
        [typeof(TransferView)] = new OptionalType<TransferView>(),
        [typeof(IReadOnlyList<ShareView>)] = new NestedListType<ShareView>(),
        [typeof(MemberListView)] = new NestedType<MemberListView>(),
        [typeof(ComparisonView)] = new NestedType<ComparisonView>(),
        [typeof(IReadOnlyList<ComparedMember>)] = new NestedListType<ComparedMember>(),
        [typeof(TrafficView)] = new NestedType<TrafficView>(),
        [typeof(TotalsView)] = new OptionalType<TotalsView>(),
        [typeof(LatencyView)] = new NestedType<LatencyView>(),
        [typeof(IReadOnlyList<LinkView>)] = new NestedListType<LinkView>(),
        [typeof(IReadOnlyList<WaitingView>)] = new NestedListType<WaitingView>(),
        [typeof(IReadOnlyList<FindingView>)] = new NestedListType<FindingView>(),
        [typeof(SecretView)] = new NestedType<SecretView>(),
        [typeof(IReadOnlyList<CertificateUseView>)] = new NestedListType<CertificateUseView>(),
        [typeof(IReadOnlyList<GenerationView>)] = new NestedListType<GenerationView>(),
        [typeof(IReadOnlyList<ProgressView>)] = new NestedListType<ProgressView>(),
        [typeof(IReadOnlyList<RequestAck>)] = new NestedListType<RequestAck>(),
        [typeof(IReadOnlyList<RequestStep>)] = new NestedListType<RequestStep>(),
    };

    public static FieldType Of(Type type) => Types[type];

    private static TimeSpan ReadDuration(CodedInputStream input) => Micros.ToDuration(input.ReadInt64());

    private static DateTimeOffset ReadTime(CodedInputStream input, TimeSpan clockShift) => Micros.ToTime(input.ReadInt64()) + clockShift;
}

/// <summary>Encodes a single value. As in proto3, a default value is omitted.</summary>
internal sealed class SingleType<T>(WireFormat.WireType wire, Action<CodedOutputStream, T> write, Func<CodedInputStream, TimeSpan, T> read, T defaultValue) : FieldType<T>(wire)
{
    public override void Write(CodedOutputStream output, int number, T value)
    {
        if (!EqualityComparer<T>.Default.Equals(value, defaultValue))
        {
            output.WriteTag(number, Wire);
            write(output, value);
        }
    }

    public override T Read(CodedInputStream input, T currentValue, TimeSpan clockShift) => read(input, clockShift);
}

/// <summary>Encodes a list of records. Each record is a separate field.</summary>
internal sealed class NestedListType<T>() : FieldType<IReadOnlyList<T>>(WireFormat.WireType.LengthDelimited)
    where T : class, new()
{
    private readonly NestedType<T> _item = new();

    public override void Write(CodedOutputStream output, int number, IReadOnlyList<T> value)
    {
        foreach (T item in value)
        {
            _item.Write(output, number, item);
        }
    }

    public override IReadOnlyList<T> Read(CodedInputStream input, IReadOnlyList<T> currentValue, TimeSpan clockShift)
    {
        List<T> items = currentValue as List<T> ?? [];
        items.Add(RecordMessage<T>.Read(input.ReadBytes(), clockShift));
        return items;
    }
}

/// <summary>Encodes a nested record. The field is omitted if the record has only default values.</summary>
internal sealed class NestedType<T>() : FieldType<T>(WireFormat.WireType.LengthDelimited)
    where T : class, new()
{
    public override void Write(CodedOutputStream output, int number, T value)
    {
        ByteString message = RecordMessage<T>.Write(value);
        if (!message.IsEmpty)
        {
            output.WriteTag(number, Wire);
            output.WriteBytes(message);
        }
    }

    public override T Read(CodedInputStream input, T currentValue, TimeSpan clockShift) => RecordMessage<T>.Read(input.ReadBytes(), clockShift);
}

/// <summary>Encodes a nested record that can be null. A record with only default values is written too, because it differs from none.</summary>
internal sealed class OptionalType<T>() : FieldType<T?>(WireFormat.WireType.LengthDelimited)
    where T : class, new()
{
    public override void Write(CodedOutputStream output, int number, T? value)
    {
        if (value is not null)
        {
            output.WriteTag(number, Wire);
            output.WriteBytes(RecordMessage<T>.Write(value));
        }
    }

    public override T? Read(CodedInputStream input, T? currentValue, TimeSpan clockShift) => RecordMessage<T>.Read(input.ReadBytes(), clockShift);
}

/// <summary>Encodes a list of numbers as one packed field.</summary>
internal sealed class NumbersType() : FieldType<IReadOnlyList<int>>(WireFormat.WireType.LengthDelimited)
{
    public override void Write(CodedOutputStream output, int number, IReadOnlyList<int> value)
    {
        if (value.Count > 0)
        {
            output.WriteTag(number, Wire);
            output.WriteLength(value.Sum(CodedOutputStream.ComputeInt32Size));
            foreach (int item in value)
            {
                output.WriteInt32(item);
            }
        }
    }

    public override IReadOnlyList<int> Read(CodedInputStream input, IReadOnlyList<int> currentValue, TimeSpan clockShift)
    {
        using CodedInputStream numbers = input.ReadBytes().CreateCodedInput();
        List<int> items = [];
        while (!numbers.IsAtEnd)
        {
            items.Add(numbers.ReadInt32());
        }

        return items;
    }
}

/// <summary>Converts times to and from the microseconds that members exchange; points in time count from 1970.</summary>
internal static class Micros
{
    public static long Of(DateTimeOffset time) => (time.UtcTicks - DateTimeOffset.UnixEpoch.UtcTicks) / TimeSpan.TicksPerMicrosecond;

    public static long Of(TimeSpan duration) => duration.Ticks / TimeSpan.TicksPerMicrosecond;

    /// <exception cref="ArgumentOutOfRangeException">The time is outside the range of <see cref="DateTimeOffset"/>.</exception>
    public static DateTimeOffset ToTime(long micros) => DateTimeOffset.UnixEpoch + ToDuration(micros);

    /// <summary>Converts a duration. Limits very large values, because they would overflow.</summary>
    public static TimeSpan ToDuration(long micros) =>
        micros is > MaxMicros or < -MaxMicros ? TimeSpan.FromTicks(Math.Sign(micros) * (MaxMicros * TimeSpan.TicksPerMicrosecond)) : TimeSpan.FromTicks(micros * TimeSpan.TicksPerMicrosecond);

    private const long MaxMicros = long.MaxValue / 100;
}

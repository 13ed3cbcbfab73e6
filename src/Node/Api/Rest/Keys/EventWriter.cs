using System.Buffers;
using System.Globalization;
using System.Net.Mime;
using System.Text;
using System.Text.Json;
using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Api.Rest.Keys;

/// <summary>Writes events of a watch as server-sent events.</summary>
/// <param name="after">The client's position. Earlier events are skipped.</param>
/// <param name="dataOf">Returns the data of an event; null to skip the event.</param>
internal sealed class EventWriter(IBufferWriter<byte> output, EventId after, Func<Event, EventData?> dataOf)
{
    private const int MaxKeptBufferBytes = 32 * 1024;
    private const int MaxSizeHint = 1024;

    /// <summary>Scripts on these programs take every block with data for a change, as sseclient-py does, and lose no ID.</summary>
    private static readonly string[] ScriptAgents = ["curl/", "python-requests/", "python-urllib3/"];

    private static readonly byte[] DataEnd = "\n\n"u8.ToArray();

    private ArrayBufferWriter<byte> _json = new();
    private long _revision;
    private int _numberInRevision;

    /// <summary>
    /// Whether a position is an event of its own type, with empty data. Firefox ignores the ID of a block without data.
    /// The type keeps it from <c>onmessage</c>, and the missing colon from scripts that look for <c>data:</c>.
    /// </summary>
    private bool SendsPositionEvents { get; init; }

    /// <summary>Every EventSource asks for the type of the stream. Other clients get only the line with the ID.</summary>
    public static EventWriter For(HttpContext http, EventId after, Func<Event, EventData?> dataOf) =>
        new(http.Response.BodyWriter, after, dataOf)
        {
            SendsPositionEvents = http.Request.Headers.Accept.ToString().Contains(MediaTypeNames.Text.EventStream, StringComparison.OrdinalIgnoreCase)
                && !Array.Exists(ScriptAgents, agent => http.Request.Headers.UserAgent.ToString().StartsWith(agent, StringComparison.Ordinal)),
        };

    /// <summary>Writes a position without a change. Browsers send the latest position when they reconnect.</summary>
    public void WriteProgress(EventId id) => Append(ProgressOf(id));

    /// <summary>Writes a comment, so that proxies do not close the connection.</summary>
    /// <param name="isLeaderless">Whether changes may be missing. An event for this would reach scripts that take all data for changes.</param>
    public void WriteHeartbeat(bool isLeaderless) => Append(isLeaderless ? ": no leader\n\n"u8 : ":\n\n"u8);

    /// <summary>Writes the events of one small response. A revision is never split between two responses.</summary>
    public void WriteEvents(IReadOnlyList<Event> events)
    {
        for (int i = 0; i < events.Count; i++)
        {
            if (NextId(events, i) is not { } id)
            {
                continue;
            }

            if (dataOf(events[i]) is { } data)
            {
                WriteEvent(id, json => data.Write(json, data.Source));
            }
            else
            {
                WriteProgress(id);
            }
        }
    }

    /// <summary>Returns the text that <see cref="WriteEvents"/> would write, without a copy of large keys and values.</summary>
    public IEnumerable<TextPart> PartsOf(IReadOnlyList<Event> events)
    {
        for (int i = 0; i < events.Count; i++)
        {
            if (NextId(events, i) is not { } id)
            {
                continue;
            }

            if (dataOf(events[i]) is not { } data)
            {
                yield return new TextPart(ProgressOf(id));
                continue;
            }

            EventOutline outline = new(data.Source, showsText: true);
            yield return new TextPart(DataStartOf(id));
            foreach (TextPart part in outline.Fill(Serialize(json => data.Write(json, outline.Event))))
            {
                yield return part;
            }

            yield return new TextPart(DataEnd);
        }
    }

    /// <summary>Writes an error as the last event of the stream.</summary>
    public void WriteProblem(Problem problem)
    {
        Append("event: problem\ndata: "u8);
        Append(Serialize(json => RestJson.Write(json, ProblemResponse.BodyOf(problem))).Span);
        Append(DataEnd);
    }

    public void WriteEvent(EventId id, Action<Utf8JsonWriter> write)
    {
        Append(DataStartOf(id));
        Append(Serialize(write).Span);
        Append(DataEnd);
    }

    /// <summary>The data of an event with its value.</summary>
    public static EventData? WithValue(Event item) => new(item, static (json, source) => RestJson.Write(json, new WatchEventBody(source)));

    private static byte[] DataStartOf(EventId id) => Encoding.ASCII.GetBytes($"id: {id}\ndata: ");

    private byte[] ProgressOf(EventId id) =>
        Encoding.ASCII.GetBytes(SendsPositionEvents ? $"event: position\nid: {id}\ndata\n\n" : $"id: {id}\n\n");

    /// <summary>Counts an event, and returns its ID; null if the client has it already.</summary>
    private EventId? NextId(IReadOnlyList<Event> events, int index)
    {
        long revision = events[index].Kv.ModRevision;
        _numberInRevision = revision == _revision ? _numberInRevision + 1 : 1;
        _revision = revision;
        bool isLast = index == events.Count - 1 || events[index + 1].Kv.ModRevision != revision;
        return WasSent(revision, _numberInRevision) ? null : new EventId(revision, isLast ? null : _numberInRevision);
    }

    private bool WasSent(long revision, int numberInRevision) =>
        revision < after.Revision || (revision == after.Revision && (after.SentCount is null || numberInRevision <= after.SentCount));

    /// <summary>Always names a size: once the client has disconnected, Kestrel otherwise returns an empty buffer.</summary>
    private void Append(ReadOnlySpan<byte> text)
    {
        while (!text.IsEmpty)
        {
            Span<byte> buffer = output.GetSpan(Math.Min(text.Length, MaxSizeHint));
            int bytes = Math.Min(text.Length, buffer.Length);
            text[..bytes].CopyTo(buffer);
            output.Advance(bytes);
            text = text[bytes..];
        }
    }

    /// <summary>The result is valid until the next call.</summary>
    private ReadOnlyMemory<byte> Serialize(Action<Utf8JsonWriter> write)
    {
        _json.ResetWrittenCount();
        using (Utf8JsonWriter json = new(_json, JsonResponse.Options))
        {
            write(json);
        }

        ReadOnlyMemory<byte> text = _json.WrittenMemory;
        if (_json.Capacity > MaxKeptBufferBytes)
        {
            // An idle stream must not keep the memory of its largest event.
            _json = new ArrayBufferWriter<byte>();
        }

        return text;
    }
}

/// <summary>The data of a server-sent event.</summary>
/// <param name="Source">Has exactly the keys and values that the data shows.</param>
/// <param name="Write">Writes the data, with the keys and values of the event that it is given: the source, or its outline.</param>
internal readonly record struct EventData(Event Source, Action<Utf8JsonWriter, Event> Write);

/// <summary>
/// A client's position in a watch. The ID of the last event of a revision is the revision. The IDs of earlier events also contain a counter:
/// <c>17.2</c> is the second event of revision 17. So a stream can continue within a transaction.
/// </summary>
/// <param name="Revision">The revision of the last event. The events of all earlier revisions have been sent.</param>
/// <param name="SentCount">Number of events of this revision that have been sent; null for all.</param>
internal readonly record struct EventId(long Revision, int? SentCount)
{
    public override string ToString() =>
        SentCount is null ? Revision.ToString(CultureInfo.InvariantCulture) : string.Create(CultureInfo.InvariantCulture, $"{Revision}.{SentCount}");

    /// <summary>Parses an event ID. Returns false if the text is not an event ID.</summary>
    public static bool TryParse(string text, out EventId id)
    {
        int dot = text.IndexOf('.', StringComparison.Ordinal);
        int sent = 0;
        bool isId = long.TryParse(dot < 0 ? text : text.AsSpan(0, dot), NumberStyles.None, CultureInfo.InvariantCulture, out long revision)
            && (dot < 0 || (int.TryParse(text.AsSpan(dot + 1), NumberStyles.None, CultureInfo.InvariantCulture, out sent) && sent > 0));
        id = new EventId(revision, dot < 0 ? null : sent);
        return isId && revision >= Math.Min(sent, 1);
    }
}

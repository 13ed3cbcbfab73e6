using Google.Protobuf;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.Storage.Checkpoints;

namespace WebEtcd.Node.Joining;

/// <summary>What --join and <see cref="RestartCheck"/> remember in the data directory. Thread-safe.</summary>
internal sealed class JoinNotes(NodeStorage storage)
{
    private readonly Lock _gate = new();
    private volatile JoinNote _current = JoinNote.Parser.ParseFrom(storage.JoinFile.Read());

    /// <summary>Must not be modified.</summary>
    public JoinNote Current => _current;

    /// <summary>Changes the note. The change is durable before it becomes visible.</summary>
    public void Update(Action<JoinNote> change)
    {
        lock (_gate)
        {
            JoinNote next = _current.Clone();
            change(next);
            if (!next.Equals(_current))
            {
                storage.JoinFile.Write(next.ToByteArray());
                _current = next;
            }
        }
    }
}

using System.Text;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Shared.Values;

/// <summary>The rules for the line with which a write says why it was made. They are checked before a proposal, never when it is applied.</summary>
public static class ChangeNote
{
    /// <summary>The name of the HTTP header, and of gRPC's metadata.</summary>
    public const string Header = "Etcd-Note";

    /// <summary>In UTF-8.</summary>
    public const int MaxBytes = 256;

    /// <summary>Returns why a text cannot be a note; null if it can. The message never repeats the text.</summary>
    public static EtcdError? Check(string note)
    {
        int bytes = Encoding.UTF8.GetByteCount(note);
        if (bytes > MaxBytes)
        {
            return Refusal($"The note has {Units.Count(bytes)} bytes in UTF-8, and at most {MaxBytes} are allowed.");
        }

        return note.Any(IsControl) ? Refusal("The note must be one line without tabs or other control characters.") : null;
    }

    public static EtcdError Refusal(string cause) => new(StatusCode.InvalidArgument, $"{cause} Nothing was written.");

    // U+2028 and U+2029 end a line. The others of the two ranges would reorder the text after the note.
    private static bool IsControl(char character) =>
        char.IsControl(character) || character is (>= '\u2028' and <= '\u202E') or (>= '\u2066' and <= '\u2069');
}

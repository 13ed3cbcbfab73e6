using System.Text;

namespace WebEtcd.Logic.Formatting;

/// <summary>Changes only the white space between JSON tokens, so numbers keep their digits and strings their escapes. The text must be valid JSON.</summary>
internal static class JsonLayout
{
    /// <summary>Puts each entry on a line of its own. Returns null if the text would be too long.</summary>
    /// <param name="maxLevel">Deeper entries are not indented further.</param>
    public static string? Expand(string json, int maxCharacters, int maxLevel = int.MaxValue)
    {
        StringBuilder text = new();
        int level = 0;
        string compact = Compact(json);
        for (int i = 0; i < compact.Length && text.Length <= maxCharacters; i++)
        {
            char character = compact[i];
            bool isEmpty = i + 1 < compact.Length && character is '{' or '[' && compact[i + 1] is '}' or ']';
            switch (character)
            {
                case '"':
                    int end = EndOfString(compact, i);
                    text.Append(compact, i, end - i);
                    i = end - 1;
                    break;
                case '{' or '[' when isEmpty:
                    text.Append(character).Append(compact[++i]);
                    break;
                case '{' or '[':
                    AppendLineBreak(text.Append(character), Math.Min(++level, maxLevel));
                    break;
                case '}' or ']':
                    AppendLineBreak(text, Math.Min(--level, maxLevel)).Append(character);
                    break;
                case ',':
                    AppendLineBreak(text.Append(character), Math.Min(level, maxLevel));
                    break;
                case ':':
                    text.Append(": ");
                    break;
                default:
                    text.Append(character);
                    break;
            }
        }

        return text.Length <= maxCharacters ? text.ToString() : null;
    }

    /// <summary>Puts everything on one line.</summary>
    /// <param name="isSpaced">Write a space after each comma and colon, as some programs do.</param>
    public static string Compact(string json, bool isSpaced = false)
    {
        StringBuilder text = new(json.Length);
        for (int i = 0; i < json.Length; i++)
        {
            if (json[i] == '"')
            {
                int end = EndOfString(json, i);
                text.Append(json, i, end - i);
                i = end - 1;
            }
            else if (json[i] is not (' ' or '\t' or '\r' or '\n'))
            {
                text.Append(json[i]).Append(' ', isSpaced && json[i] is (',' or ':') ? 1 : 0);
            }
        }

        return text.ToString();
    }

    private static StringBuilder AppendLineBreak(StringBuilder text, int level) => text.Append('\n').Append(' ', level * 2);

    private static int EndOfString(string json, int start)
    {
        int index = start + 1;
        while (index < json.Length && json[index] != '"')
        {
            index += json[index] == '\\' ? 2 : 1;
        }

        return Math.Min(index + 1, json.Length);
    }
}

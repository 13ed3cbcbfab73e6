using System.Numerics;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Unicode;
using Tomlyn.Parsing;
using Tomlyn.Syntax;

namespace WebEtcd.Logic.Values;

#pragma warning disable RS0030 // The analyzer sends all other callers of these parsers here.

/// <summary>
/// Lets libraries build trees of values. A library cannot be interrupted, and a full heap or stack ends the process, so size and depth are
/// checked first. Call it only within <see cref="Interpretation"/>.
/// </summary>
internal static class ValueTrees
{
    /// <summary>A document has a table of its tokens. That grows by doubling, and the library keeps the smaller ones in a pool.</summary>
    private const int TableBytesPerToken = 12;

    /// <summary>A node with its entry in its parent. A field has two tokens.</summary>
    private const int NodeBytesPerToken = 56;
    private const int TomlBytesPerCharacter = 200;
    private const int TomlStepCharacters = 32 * 1024;

    /// <summary>Cutting valid TOML causes a few mistakes for each of its 64 levels at most.</summary>
    private const int MaxMistakesOfCut = 1000;

    /// <summary>The parser throws if the text ends within an escape.</summary>
    private const string EndOfCutEscape = "00000000";

    /// <summary>A Kubernetes object can embed thousands of values that are not JSON.</summary>
    private const int StepsPerException = 2000;

    private static readonly JsonDocumentOptions WithUniqueNames = new() { MaxDepth = ValueBudget.MaxDepth, AllowDuplicateProperties = false };

    /// <summary>Parses JSON whose names and strings can all be read. Returns null if the value is not JSON.</summary>
    /// <exception cref="InvalidDataException">An object repeats a name, or a string is not valid Unicode.</exception>
    public static JsonDocument? Document(ReadOnlyMemory<byte> json)
    {
        try
        {
            return Admit(json.Span, ValueBudget.MaxDepth, bytesPerNode: 0) ? JsonDocument.Parse(json, WithUniqueNames) : null;
        }
        catch (JsonException)
        {
            throw RepeatedName();
        }
    }

    /// <summary>Like <see cref="Document"/>, but names may repeat.</summary>
    public static JsonDocument? DocumentForLayout(ReadOnlyMemory<byte> json, int maxDepth) =>
        Admit(json.Span, maxDepth, bytesPerNode: 0) ? JsonDocument.Parse(json, new JsonDocumentOptions { MaxDepth = maxDepth }) : null;

    /// <summary>Like <see cref="Document"/>, for a tree that can be changed. Returns false if the value is not JSON.</summary>
    /// <param name="level">The depth at which the value is embedded in another tree.</param>
    public static bool TryNode(ReadOnlySpan<byte> json, int level, out JsonNode? node)
    {
        try
        {
            bool isJson = Admit(json, ValueBudget.MaxDepth - level, NodeBytesPerToken);
            node = isJson ? JsonNode.Parse(json, documentOptions: WithUniqueNames) : null;
            return isJson;
        }
        catch (JsonException)
        {
            throw RepeatedName();
        }
    }

    /// <summary>Parses a text whose length the caller has limited. The parser limits its depth, and leaves repeated names to the caller.</summary>
    /// <returns>Only the beginning of a text that has many mistakes.</returns>
    public static DocumentSyntax Toml(string text)
    {
        ValueBudget.Hold((long)text.Length * TomlBytesPerCharacter);

        // The parser continues after a mistake, and its messages can take 800 bytes for each character. So it reads growing parts.
        for (int length = TomlStepCharacters; length < text.Length; length += TomlStepCharacters)
        {
            DocumentSyntax start = SyntaxParser.Parse(string.Concat(text.AsSpan(0, length), EndOfCutEscape), validate: false);
            if (start.Diagnostics.Count > MaxMistakesOfCut)
            {
                return start;
            }
        }

        return SyntaxParser.Parse(text, validate: false);
    }

    /// <summary>Whether the current name or string has no escape for half of a character.</summary>
    public static bool HasWholeCharacters(in Utf8JsonReader reader)
    {
        bool needsLow = false;
        for (ReadOnlySpan<byte> rest = reader.ValueIsEscaped ? reader.ValueSpan : []; !rest.IsEmpty;)
        {
            int length = rest is [(byte)'\\', (byte)'u', ..] ? 6 : rest[0] == '\\' ? 2 : 1;
            bool isHalf = length == 6 && rest[2] is (byte)'d' or (byte)'D' && rest[3] >= '8';
            bool isLow = isHalf && (rest[3] | 0x20) >= 'c';
            if (isLow != needsLow)
            {
                return false;
            }

            needsLow = isHalf && !isLow;
            rest = rest[length..];
        }

        return !needsLow;
    }

    private static InvalidDataException RepeatedName() => new("An object repeats a name.");

    /// <summary>Reads the whole value without a tree, and charges the tree to the budget. Returns false if it is not JSON.</summary>
    private static bool Admit(ReadOnlySpan<byte> json, int maxDepth, int bytesPerNode)
    {
        Utf8JsonReader reader = new(json, new JsonReaderOptions { MaxDepth = int.MaxValue });
        long tokens = 0;
        int depth = 0;
        bool isUnicode = Utf8.IsValid(json);
        try
        {
            for (; reader.Read(); tokens++)
            {
                depth = reader.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray ? Math.Max(depth, reader.CurrentDepth + 1) : depth;
                isUnicode &= HasWholeCharacters(reader);
            }
        }
        catch (JsonException)
        {
            ValueBudget.Step(StepsPerException);
            return false;
        }

        ValueBudget.Step(json.Length);
        ValueBudget.RequireDepth(depth, maxDepth);
        long tableBytes = (long)BitOperations.RoundUpToPowerOf2((ulong)tokens * TableBytesPerToken);
        ValueBudget.Build((2 * tableBytes) + (tokens * bytesPerNode) + json.Length);
        return isUnicode ? true : throw new InvalidDataException("A string is not valid Unicode.");
    }
}

using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;
using Entry = System.Collections.Generic.KeyValuePair<YamlDotNet.RepresentationModel.YamlNode, YamlDotNet.RepresentationModel.YamlNode>;

namespace WebEtcd.Node.Options;

/// <summary>Resolves YAML's merge key, <c>&lt;&lt;</c>, which the library's document model leaves as it is.</summary>
internal static class YamlMerge
{
    /// <summary>Returns the mapping's own entries, then the merged ones. Of each name, the first entry counts.</summary>
    /// <param name="onBadMerge">Gets each merge key whose value is neither a mapping nor a list of mappings.</param>
    public static IEnumerable<Entry> EntriesOf(YamlMappingNode mapping, Action<YamlNode> onBadMerge)
    {
        List<Entry> entries = [];

        // A mapping that was merged before adds nothing. Skipping it also ends cycles of aliases.
        HashSet<YamlMappingNode> seen = new(ReferenceEqualityComparer.Instance);
        Stack<YamlMappingNode> pending = new([mapping]);
        while (pending.TryPop(out YamlMappingNode? next))
        {
            if (!seen.Add(next))
            {
                continue;
            }

            foreach (Entry entry in next.Children)
            {
                if (entry.Key is not YamlScalarNode { Style: ScalarStyle.Plain, Value: "<<" })
                {
                    entries.Add(entry);
                    continue;
                }

                IEnumerable<YamlNode> merged = entry.Value is YamlSequenceNode list ? list.Children : [entry.Value];
                foreach (YamlNode node in merged.Reverse())
                {
                    if (node is YamlMappingNode source)
                    {
                        pending.Push(source);
                    }
                    else
                    {
                        onBadMerge(entry.Key);
                    }
                }
            }
        }

        return entries.DistinctBy(entry => (entry.Key as YamlScalarNode)?.Value);
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.sql;

import java.util.List;
import java.util.Set;

/**
 * The words that can stand before a parenthesis without changing a row. A missing one is safe: it leaves a doubt,
 * which the server or {@code nebis.sql.read-only-functions} can remove.
 */
final class BuiltIns {
    private static final String KEYWORDS = """
            select from where and or xor not in exists any all some on using join lateral as values value row array
            case when then else between like ilike rlike regexp escape is to by having limit offset first next top
            union intersect except minus distinct over filter group within partition window rollup cube sets grouping
            set returning conflict key index table only materialized with match against interval div mod zone for
            columns leading trailing both if elseif elsif while until return insert replace update explain of
            """;
    private static final String TYPES = """
            char character nchar varchar nvarchar varchar2 varying binary varbinary bit decimal dec numeric number
            float double int integer bigint smallint tinyint date time timestamp timestamptz datetime enum
            """;
    private static final String AGGREGATES = """
            count count_big sum avg min max every bool_and bool_or bit_and bit_or bit_xor any_value median mode stddev
            stddev_pop stddev_samp std variance var_pop var_samp corr covar_pop covar_samp array_agg string_agg listagg
            group_concat percentile_cont percentile_disc row_number rank dense_rank percent_rank cume_dist ntile lag
            lead first_value last_value nth_value rownum
            """;
    private static final String SCALARS = """
            cast try_cast convert coalesce nullif ifnull isnull nvl nvl2 iif decode casewhen greatest least abs ceil
            ceiling floor round trunc truncate sign sqrt power pow exp ln log log2 log10 pi sin cos tan cot asin acos
            atan atan2 radians degrees rand random bitand bitor bitxor bit_count conv lower upper lcase ucase initcap
            length len char_length character_length octet_length bit_length concat concat_ws substring substr
            substring_index mid left right trim ltrim rtrim btrim lpad rpad position locate instr strpos charindex
            overlay translate repeat reverse space ascii chr format field elt find_in_set strcmp split_part starts_with
            soundex quote hex unhex rawtohex hextoraw encode to_base64 from_base64 md5 sha1 sha2 sha256 crc32
            aes_encrypt aes_decrypt inet_aton inet_ntoa regexp_like regexp_replace regexp_substr regexp_instr to_char
            to_number cardinality array_length array_contains array_position array_to_string string_to_array unnest
            generate_series system_range point st_x st_y st_astext st_geomfromtext st_distance st_distance_sphere
            st_contains st_within
            """;
    private static final String TIMES = """
            now sysdate getdate curdate curtime current_date current_time current_timestamp localtime localtimestamp
            clock_timestamp utc_date utc_time utc_timestamp unix_timestamp from_unixtime extract year quarter month week
            day hour minute second microsecond dayofweek dayofmonth dayofyear day_of_week day_of_month day_of_year
            weekday weekofyear yearweek dayname monthname last_day age date_part date_trunc date_format time_format
            date_add date_sub adddate subdate addtime subtime add_months months_between dateadd datediff datepart
            timediff timestampadd timestampdiff to_days from_days time_to_sec sec_to_time makedate maketime make_date
            make_interval to_date to_timestamp str_to_date formatdatetime parsedatetime convert_tz timezone
            """;
    /** Sequences, locks and settings are not rows. */
    private static final String SESSION = """
            nextval currval lastval last_insert_id scope_identity found_rows row_count uuid uuid_short random_uuid
            sys_guid newid uuid_to_bin bin_to_uuid gen_random_uuid gen_random_bytes gen_salt uuid_generate_v1
            uuid_generate_v4 uuidv4 uuidv7 version database schema user current_user current_schema current_database
            connection_id session_id current_setting set_config get_lock release_lock is_free_lock is_used_lock sleep
            pg_sleep pg_backend_pid
            """;
    private static final String JSON = """
            json_object json_array json_objectagg json_arrayagg json_value json_query json_exists json_table
            json_extract json_unquote json_quote json_contains json_contains_path json_overlaps json_search json_keys
            json_length json_type json_valid json_set json_insert json_replace json_remove json_merge json_merge_patch
            json_merge_preserve json_array_append json_agg jsonb_agg json_build_object jsonb_build_object
            json_build_array jsonb_build_array jsonb_set to_json to_jsonb row_to_json
            """;
    private static final Set<String> NAMES =
            Set.copyOf(List.of((KEYWORDS + TYPES + AGGREGATES + SCALARS + TIMES + SESSION + JSON).split("\\s+")));
    /** The other functions of MySQL and MariaDB. Some servers lack them, so the catalog is asked first. */
    private static final Set<String> MYSQL = Set.of("""
            benchmark bin binlog_gtid_pos charset coercibility collation column_add column_check column_create
            column_delete column_exists column_get column_json column_list compress concat_operator_oracle crc32c
            current_role decode_histogram decode_oracle default des_decrypt des_encrypt encrypt export_set extractvalue
            format_bytes format_pico_time geomcollection geometrycollection get_format gtid_subset gtid_subtract
            icu_version inet6_aton inet6_ntoa is_ipv4 is_ipv4_compat is_ipv4_mapped is_ipv6 is_uuid json_array_insert
            json_compact json_depth json_detailed json_equals json_loose json_normalize json_pretty json_schema_valid
            json_schema_validation_report json_storage_free json_storage_size lengthb linestring load_file lpad_oracle
            ltrim_oracle make_set master_gtid_wait master_pos_wait mbrcontains mbrcoveredby mbrcovers mbrdisjoint
            mbrequals mbrintersects mbroverlaps mbrtouches mbrwithin multilinestring multipoint multipolygon name_const
            natural_sort_key oct old_password ord password period_add period_diff polygon ps_current_thread_id
            ps_thread_id random_bytes release_all_locks replace_oracle roles_graphml rpad_oracle rtrim_oracle
            session_user sformat sha source_pos_wait st_area st_asbinary st_asgeojson st_aswkb st_aswkt st_boundary
            st_buffer st_buffer_strategy st_centroid st_collect st_convexhull st_crosses st_difference st_dimension
            st_disjoint st_endpoint st_envelope st_equals st_exteriorring st_frechetdistance st_geohash
            st_geomcollfromtext st_geomcollfromwkb st_geometryfromtext st_geometryfromwkb st_geometryn st_geometrytype
            st_geomfromgeojson st_geomfromwkb st_hausdorffdistance st_interiorringn st_intersection st_intersects
            st_isclosed st_isempty st_isring st_issimple st_isvalid st_latfromgeohash st_latitude st_length
            st_linefromtext st_linefromwkb st_lineinterpolatepoint st_lineinterpolatepoints st_linestringfromtext
            st_longfromgeohash st_longitude st_makeenvelope st_mlinefromtext st_mlinefromwkb st_mpointfromtext
            st_mpointfromwkb st_mpolyfromtext st_mpolyfromwkb st_numgeometries st_numinteriorrings st_numpoints
            st_overlaps st_pointatdistance st_pointfromgeohash st_pointfromtext st_pointfromwkb st_pointn
            st_pointonsurface st_polyfromtext st_polyfromwkb st_polygonfromtext st_relate st_simplify st_srid
            st_startpoint st_swapxy st_symdifference st_touches st_transform st_union st_validate statement_digest
            statement_digest_text substr_oracle system_user to_seconds trim_oracle uncompress uncompressed_length
            updatexml validate_password_strength wait_for_executed_gtid_set weight_string wsrep_last_seen_gtid
            wsrep_last_written_gtid wsrep_sync_wait_upto_gtid
            """.split("\\s+"));

    private BuiltIns() { }

    static boolean isOfMysql(SqlStatement.Call call) {
        return call.schema().isEmpty() && MYSQL.contains(call.name());
    }

    /** Takes a name in lower case. */
    static boolean contains(String name) {
        return NAMES.contains(name) || name.startsWith("pg_advisory_") || name.startsWith("pg_try_advisory_");
    }
}
